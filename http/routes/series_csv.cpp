#include "http/routes/series_csv.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "http/routes/series_responses.h"
#include "services/series/text/register_csv.h"

namespace ticketd::http {

namespace {

/// Returns null if the service has not read the page.
const series::Outcome* register_page_in(const series::Answer& answer) {
  const auto* page = std::get_if<series::Outcome>(&answer);
  return page != nullptr && !page->is_refused() ? page : nullptr;
}

/// Only the whole file with commas has the SHA-256 of a closed period, so it has the plain name.
std::string name_of(const CsvFile& file) {
  std::string name = file.numbers.series;
  if (!file.numbers.period.empty()) name += "-" + file.numbers.period;
  if (file.is_one_page || file.numbers.from > 0) name += "-part";
  if (file.separator == ';') name += "-semicolons";
  return name + ".csv";
}

/// A position in a CSV file, between two pages of the register. Copy it to read ahead.
class CsvCursor {
 public:
  explicit CsvCursor(const CsvFile& file)
      : separator_(file.separator), is_one_page_(file.is_one_page), next_page_(file.numbers) {}

  const series::Numbers& next_page() const { return next_page_; }
  bool is_at_end() const { return is_at_end_; }
  /// Returns a copy whose file ends at `last`, even if more numbers are taken.
  CsvCursor ending_at(const CsvCursor& last) const {
    CsvCursor copy = *this;
    copy.end_ = last.next_page_.from;
    return copy;
  }

  /// Moves past `page`, the answer to next_page(), and returns its text. Returns nullopt if the
  /// page does not fit the earlier ones: the period has got its first date, fingerprint or import,
  /// or the import was replaced.
  std::optional<std::string> advance(const series::Outcome& page) {
    const series::RegisterCsv csv(page.periods, separator_);
    const Edition edition{csv.header(), page.detail(series::kGenerationDetail)};
    if (edition_ && *edition_ != edition) return std::nullopt;
    std::string text = edition_ ? "" : edition.header;
    edition_ = edition;
    for (const series::Document& document : page.documents) {
      if (end_ && *document.number >= *end_) break;
      text += csv.row(document);
      next_page_.from = *document.number + 1;
    }
    is_at_end_ = !page.more || is_one_page_ || next_page_.from == end_;
    return text;
  }

 private:
  /// All pages of a file must agree in these.
  struct Edition {
    std::string header;
    std::optional<std::string> generation;

    bool operator==(const Edition&) const = default;
  };

  char separator_;
  bool is_one_page_;
  series::Numbers next_page_;
  std::optional<std::uint64_t> end_;
  std::optional<Edition> edition_;
  bool is_at_end_ = false;
};

/// The part of a file that the client still lacks, as a Reply::NextPart. The status has been sent,
/// so each failure breaks off the connection.
struct CsvRest {
  series::Series& service;
  CsvCursor cursor;
  /// Set if the response has a Content-Length.
  std::optional<std::uint64_t> bytes{};

  void operator()(const Reply& reply) const {
    service.ask(cursor.next_page(), [rest = *this, reply](const series::Answer& answer) mutable {
      const series::Outcome* page = register_page_in(answer);
      if (page == nullptr) return reply.break_off();
      rest.send(*page, reply);
    });
  }

  void send(const series::Outcome& page, const Reply& reply) {
    const std::optional<std::string> part = cursor.advance(page);
    if (!part) return reply.break_off();
    if (bytes) {
      // A void may have changed the size. Only the last part may complete the Content-Length.
      const bool fits = cursor.is_at_end() ? part->size() == *bytes : part->size() < *bytes;
      if (!fits) return reply.break_off();
      *bytes -= part->size();
    }
    reply.send_part(*part, cursor.is_at_end() ? nullptr : Reply::NextPart(*this));
  }
};

/// Prepares the response. It collects a small file completely, and the first part of a large one.
/// The client has nothing yet, so a refusal gets its own status, and a file that changes is begun
/// again.
class CsvDownload : public std::enable_shared_from_this<CsvDownload> {
 public:
  CsvDownload(series::Series& service, CsvFile file, bool is_http10, const Reply& reply)
      : service_(service), file_(std::move(file)), is_http10_(is_http10), reply_(reply) {}

  void start() {
    response_ = {.type = ContentType::kCsv, .file_name = file_.is_named ? name_of(file_) : ""};
    collect(CsvCursor(file_));
  }

 private:
  using Then = std::function<void(const CsvCursor& next, const std::string& text)>;

  void collect(const CsvCursor& cursor) {
    read_page(cursor, [this](const CsvCursor& next, const std::string& text) {
      response_.body += text;
      if (next.is_at_end()) return reply_.send(response_);
      if (response_.body.size() <= file_.whole_bytes_max) return collect(next);
      if (is_http10_) return measure(next, next, 0);
      send_first_part({service_, next});
    });
  }

  /// HTTP/1.0 has no chunks, so only a Content-Length lets its clients notice a truncated file.
  /// Reads ahead to the end, and keeps only the size. `bytes` is that from `rest` to `ahead`.
  void measure(const CsvCursor& rest, const CsvCursor& ahead, std::uint64_t bytes) {
    read_page(ahead, [this, rest, bytes](const CsvCursor& next, const std::string& text) {
      if (!next.is_at_end()) return measure(rest, next, bytes + text.size());
      send_first_part({service_, rest.ending_at(next), bytes + text.size()});
    });
  }

  void send_first_part(const CsvRest& rest) {
    response_.is_partial = true;
    if (rest.bytes) response_.partial_bytes = response_.body.size() + *rest.bytes;
    reply_.send_first_part(response_, rest);
  }

  void read_page(const CsvCursor& cursor, const Then& then) {
    if (reply_.probe_is_abandoned()) return reply_.break_off();
    service_.ask(cursor.next_page(), [self = shared_from_this(), next = cursor,
                                      then](const series::Answer& answer) mutable {
      const series::Outcome* page = register_page_in(answer);
      if (page == nullptr) {
        return series_handlers::respond(self->reply_, answer, services::Effect::kLongRead, nullptr,
                                        false);
      }
      const std::optional<std::string> text = next.advance(*page);
      text ? then(next, *text) : self->start();
    });
  }

  series::Series& service_;
  const CsvFile file_;
  const bool is_http10_;
  const Reply reply_;
  Response response_;
};

}  // namespace

char separator_in(Parameters& parameters) {
  const std::string separator = parameters.text("separator").value_or("comma");
  if (separator != "comma" && separator != "semicolon") {
    parameters.fail("separator must be comma or semicolon");
  }
  return separator == "comma" ? ',' : ';';
}

void send_csv(const Exchange& exchange, series::Series& service, CsvFile file) {
  const Reply reply = exchange.later(&series::kReadOperation, kWholeCsvBytesMax);
  std::make_shared<CsvDownload>(service, std::move(file), exchange.request().http10, reply)
      ->start();
}

}  // namespace ticketd::http
