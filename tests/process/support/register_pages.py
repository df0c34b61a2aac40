"""Reads the pages under /register."""

import html
import re
from urllib.parse import urljoin


def _text_of(markup):
    without_inline_tags = re.sub("</?bdi[^>]*>", "", markup)
    return " ".join(html.unescape(re.sub("<[^>]*>", " ", without_inline_tags)).split())


def words_of(response):
    """Returns the text of a page's main part, with single spaces."""
    return _text_of(response.text.partition("<main>")[2])


def heading_of(response):
    """Returns the text that each printed sheet repeats."""
    return _text_of(response.text.partition("<h1>")[2].partition("</h1>")[0])


def links_of(url, response):
    """Returns the URLs of a page's links by their labels."""
    return {html.unescape(re.sub("<[^>]*>", "", label)): urljoin(url, html.unescape(target))
            for target, label in re.findall('<a href="([^"]*)">(.*?)</a>', response.text)}


def rows_of(response, table):
    """Returns the rows of the table with this id. Each has its filled cells by their titles."""
    markup = response.text.partition(f' id="{table}"><thead>')[2].partition("</table>")[0]
    titles, *rows = (re.findall(r"<t[hd]\b[^>]*>(.*?)</t[hd]>", row)
                     for row in markup.split("</tr>"))
    return [{title: _text_of(cell) for title, cell in zip(titles, row, strict=True) if cell}
            for row in rows if row]


def facts_of(response):
    """Returns each list of names and values as a dictionary."""
    return [{name: _text_of(value)
             for name, value in re.findall("<dt>(.*?)</dt><dd>(.*?)</dd>", each)}
            for each in re.findall("<dl>.*?</dl>", response.text)]


def hidden_fields_of(response):
    return dict(re.findall('<input type="hidden" name="(.*?)" value="(.*?)">', response.text))
