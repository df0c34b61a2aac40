#include "http/routes/series_csv.h"

#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "http/routes/series_responses.h"
#include "services/series/text/register_csv.h"

namespace ticketd::http {

namespace {

/// Asks for one page of the register after the other. If a client needs the size of a large file
/// first, goes through the register twice.
class CsvDownload : public std::enable_shared_from_this<CsvDownload> {
 public:
  CsvDownload(series::Series& service, CsvFile file, bool needs_size)
      : service_(service), file_(std::move(file)), next_(file_.numbers), needs_size_(needs_size) {}

  void ask(const Reply& reply) {
    if (!has_begun_ && reply.probe_is_abandoned()) return reply.break_off();
    service_.ask(next_, [self = shared_from_this(), reply](const series::Answer& answer) {
      const auto* page = std::get_if<series::Outcome>(&answer);
      if (page != nullptr && !page->is_refused()) return self->add(*page, reply);
      self->has_begun_
          ? reply.break_off()
          : series_handlers::respond(reply, answer, services::Effect::kLongRead, nullptr, false);
    });
  }

 private:
  /// The result of the first of two passes. The second one must get the same.
  struct Measured {
    std::uint64_t bytes = 0;
    std::uint64_t end = 0;
    std::optional<std::string> generation{};
  };

  void add(const series::Outcome& page, const Reply& reply) {
    const series::RegisterCsv csv(page.periods, file_.separator);
    const std::optional<std::string> generation = page.detail(series::kGenerationDetail);
    if (header_.empty()) {
      unsent_ = header_ = csv.header();
      generation_ = measured_ ? measured_->generation : generation;
    }
    // The period has got its first date, fingerprint or import, or the import was replaced.
    if (csv.header() != header_ || generation != generation_)
      return has_begun_ ? reply.break_off() : start_over(reply, {});
    for (const series::Document& document : page.documents) {
      if (measured_ && *document.number >= measured_->end) break;
      unsent_ += csv.row(document);
      next_.from = *document.number + 1;
    }
    const bool ends =
        !page.more || file_.is_one_page || (measured_ && next_.from == measured_->end);
    if (bytes_ == 0 && ends) return reply.send(head(std::move(unsent_)));
    if (bytes_ == 0 && unsent_.size() <= file_.whole_bytes_max) return ask(reply);
    bytes_ += unsent_.size();
    std::string part = std::exchange(unsent_, {});
    if (!needs_size_ || measured_) return send(std::move(part), ends, reply);
    ends ? start_over(reply, Measured{bytes_, next_.from, generation_}) : ask(reply);
  }

  void start_over(const Reply& reply, std::optional<Measured> measured) {
    const auto again = std::make_shared<CsvDownload>(service_, file_, needs_size_);
    again->measured_ = std::move(measured);
    again->ask(reply);
  }

  void send(std::string part, bool ends, const Reply& reply) {
    // A void between the passes has changed the size.
    if (measured_ && (ends ? bytes_ != measured_->bytes : bytes_ >= measured_->bytes)) {
      return reply.break_off();
    }
    Reply::NextPart next = [self = shared_from_this()](const Reply& later) { self->ask(later); };
    if (std::exchange(has_begun_, true)) return reply.send_part(part, ends ? nullptr : next);
    Response response = head(std::move(part));
    response.is_partial = true;
    response.partial_bytes = measured_ ? measured_->bytes : 0;
    reply.send_first_part(response, std::move(next));
  }

  Response head(std::string body) const {
    return {.body = std::move(body), .type = ContentType::kCsv, .file_name = file_.name};
  }

  series::Series& service_;
  const CsvFile file_;
  series::Numbers next_;
  const bool needs_size_;
  std::optional<Measured> measured_;
  std::optional<std::string> generation_;
  std::string header_;
  std::string unsent_;
  /// The size of the parts before `unsent_`.
  std::uint64_t bytes_ = 0;
  bool has_begun_ = false;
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
  std::make_shared<CsvDownload>(service, std::move(file), exchange.request().http10)->ask(reply);
}

}  // namespace ticketd::http
