"""Bugs in the pages and the files of a register, in closing, and in importing."""

from .bug import Bug, Edit

VIEWS = "tests/process/register_views_test.py"
DOWNLOADS = "tests/process/register_test.py"
COMMANDS = "tests/process/series_import_and_close_test.py"

BUGS = (
    Bug("search-includes-longer-names",
        "a search in one series also covers those whose names begin with its name", (
            Edit("server/register/routes.cpp", "name == only", "name.starts_with(only)"),
        ), test=VIEWS),
    Bug("download-ignores-separator",
        "a page's download always has commas", (
            Edit("server/register/routes.cpp", "{numbers, false, separator,",
                 "{numbers, false, ',',"),
        ), test=VIEWS),
    Bug("previous-page-skips-a-number",
        "going back to the first page skips the last line that does not fit on it", (
            Edit("server/register/period_page.cpp", "end >= first_line + query_.limit",
                 "end > first_line + query_.limit"),
        ), test=VIEWS),
    Bug("exception-shows-time-of-take",
        "the list of exceptions shows the time and the user of the take for a void", (
            Edit("server/register/period_tables.cpp", "stamp(line.voided)", "stamp(line.recorded)"),
        ), test=VIEWS),
    Bug("last-page-of-exceptions-is-complete",
        "the last page of exceptions claims to be the whole list", (
            Edit("server/register/period_page.cpp", "if (has_earlier || scan_.has_more())",
                 "if (scan_.has_more())"),
        ), test=VIEWS),
    Bug("next-page-repeats-periods",
        "the next page of periods begins after the first one of this page", (
            Edit("server/register/series_pages.cpp", "periods.accounts().back().period",
                 "periods.accounts().front().period"),
        ), test=VIEWS),
    Bug("late-search-ends-without-a-name",
        "a late search ends its page before the next one has a place to begin", (
            Edit("services/series/reads/scan.cpp", "is_late && may_end_page()", "is_late"),
        ), test="test_series"),
    Bug("download-passes-its-measured-end",
        "a take breaks off a download over HTTP/1.0", (
            Edit("http/routes/series_csv.cpp",
                 "if (end_ && *document.number >= *end_)", "if (false)"),
        ), test=DOWNLOADS),
    Bug("download-ends-well-without-majority",
        "a download that loses the majority ends as if it were complete", (
            Edit("http/routes/series_csv.cpp", "if (page == nullptr) return reply.break_off();",
                 'if (page == nullptr) return reply.send_part("", nullptr);'),
        ), test=DOWNLOADS),
    Bug("last-period-decides-the-columns",
        "the CSV of a whole series shows imports only if its last period has some", (
            Edit("services/series/text/register_csv.cpp",
                 "has_imports_ = has_imports_ || period.contents.imported > 0",
                 "has_imports_ = period.contents.imported > 0"),
        ), test=VIEWS),
    Bug("closing-reads-one-page-of-periods",
        "commands see only the first 1,000 periods", (
            Edit("cli/series/series_client.cpp", "while (shown.more)", "while (false)"),
        ), test=VIEWS),
    Bug("import-skips-a-reference-between-batches",
        "an import does not look up the reference after each batch", (
            Edit("cli/series/pipeline.cpp",
                 "});\n    rest = rest.subspan(some.size())",
                 "});\n    rest = rest.subspan(std::min(some.size() + 1, rest.size()))"),
        ), test=COMMANDS),
    Bug("closing-includes-longer-labels",
        "`close` also prints the periods whose labels begin with the given one", (
            Edit("cli/series/commands_close.cpp", "each.label != close.period",
                 "!each.label.starts_with(close.period)"),
        ), test=VIEWS),
    Bug("digest-of-an-unfinished-read",
        "`close` prints the digest of a register that it could not read to its end", (
            Edit("cli/series/commands_close.cpp", "if (!read) return read.error();\n  return hex",
                 "if (false) return read.error();\n  return hex"),
        ), test=COMMANDS),
    Bug("closing-accepts-another-reason",
        "`close` accepts a file in which a void has another reason", (
            Edit("cli/series/commands_close.cpp", "line.reason == known.reason", "true"),
        ), test=COMMANDS),
    Bug("import-does-not-count-reasons",
        "long reasons make an import's requests too large", (
            Edit("cli/series/line_sender.cpp", "line.reason.size() + line.fingerprint.size()",
                 "line.fingerprint.size()"),
        ), test=COMMANDS),
    Bug("import-overlooks-a-refused-void",
        "an import succeeds although one of its voids was refused", (
            Edit("cli/series/execution.cpp", "found ? voids.finish() : found",
                 "found ? (static_cast<void>(voids.finish()), found) : found"),
        ), test=COMMANDS),
    Bug("import-counts-gaps-of-one-period",
        "an import counts its gaps as if all numbers were of one period", (
            Edit("cli/series/plan.cpp",
                 "place.period) != place.period", "place.period) == std::nullopt"),
        ), test=COMMANDS),
)
