#include "server/status/html.h"

#include <doctest/doctest.h>

namespace ticketd::status {
namespace {

std::string text(std::string_view value) { return (Html() << value).take(); }

TEST_CASE("only string literals are used as markup, and all other text is escaped") {
  CHECK((Html() << "<b>" << std::string("<b>") << "</b>" << std::uint64_t{7}).take() ==
        "<b>&lt;b&gt;</b>7");
  CHECK((Html() << (Html() << "<i>") << "&amp;").take() == "<i>&amp;");
}

TEST_CASE("text cannot close an element or a quoted attribute") {
  CHECK(text("\"><img src=x onerror=alert('1')>&amp;") ==
        "&quot;&gt;&lt;img src=x onerror=alert(&#39;1&#39;)&gt;&amp;amp;");
}

TEST_CASE("non-ASCII characters are kept, and invalid ones are replaced") {
  CHECK(text("gr\u00fc\u00dfe") == "gr\u00fc\u00dfe");
  CHECK(text(std::string_view("a\0b\n", 4)) == "a\ufffdb\ufffd");
  CHECK(text("a\xff<") == "a\ufffd&lt;");
}

TEST_CASE("invisible characters are highlighted in HTML") {
  const auto marked = [](const std::string& mark, const std::string& character) {
    return "<bdi class=\"hidden\" data-is=\"" + mark + "\">" + character + "</bdi>";
  };
  const auto shown = [](std::string_view value) { return visible(value).take(); };
  CHECK(shown("orders of 2026 <b>") == "orders of 2026 &lt;b&gt;");
  CHECK(shown("gr\u00fc\u00dfe \u05e9\u05dc\u05d5\u05dd \U0001f600") ==
        "gr\u00fc\u00dfe \u05e9\u05dc\u05d5\u05dd \U0001f600");
  CHECK(shown("a\u202eb") == "a" + marked("U+202E", "\u202e") + "b");
  CHECK(shown("\u200f") == marked("U+200F", "\u200f"));
  CHECK(shown("a\U000e0041") == "a" + marked("U+E0041", "\U000e0041"));
  const std::string blank = marked("\u2423", " ");
  CHECK(shown(" a b ") == blank + "a b" + blank);
  CHECK(shown("a  b") == "a " + blank + "b");
  CHECK(shown(" ") == blank);
  CHECK(shown("a\u00a0") == "a" + marked("U+00A0", "\u00a0"));
  CHECK(shown("a\xff ") == "a\ufffd ");
  CHECK(shown("").empty());
  CHECK(visible(" a  b ", false).take() == " a " + blank + "b ");
}

}  // namespace
}  // namespace ticketd::status
