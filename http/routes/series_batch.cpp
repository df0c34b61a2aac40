#include "http/routes/series_batch.h"

#include <simdjson.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <forward_list>
#include <string>
#include <utility>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "http/answers.h"
#include "http/routes/json_fields.h"
#include "http/routes/series_responses.h"
#include "services/series/checks.h"
#include "services/series/text/written_take.h"

namespace ticketd::http::series_handlers {
namespace {

namespace dom = simdjson::dom;

constexpr std::string_view kExample = R"({"takes":[{"reference":"order-1"}]})";
/// Maximum length of an unknown name in a message.
constexpr std::size_t kShownFieldBytes = 60;

/// The fields of an object, by their positions in a list of known names. Keeps the first error and
/// reads on, so that a refusal can name the take's reference.
template <std::size_t kCount>
class Fields {
 public:
  using Names = std::array<std::string_view, kCount>;

  Fields(dom::element element, const Names& names) : names_(names) {
    dom::object object;
    if (element.get(object) != simdjson::SUCCESS) {
      fail("expected a JSON object, as in " + std::string(kExample));
      return;
    }
    for (const dom::key_value_pair field : object) add(field.key, field.value);
  }

  const std::optional<dom::element>& at(std::size_t position) const { return values_[position]; }

  /// Returns nullopt if the field is missing or null. A whole number counts as its digits.
  [[gnu::always_inline]] std::optional<std::string_view> text(std::size_t position) {
    const std::optional<dom::element>& value = at(position);
    if (!value || value->is_null()) return std::nullopt;
    if (std::string_view text; value->get(text) == simdjson::SUCCESS) return text;
    return digits(*value, names_[position]);
  }

  const std::optional<Error>& error() const { return error_; }

 private:
  void add(std::string_view name, dom::element value) {
    const auto position =
        static_cast<std::size_t>(std::ranges::find(names_, name) - names_.begin());
    if (position < kCount && !values_[position]) {
      values_[position] = value;
    } else if (!error_) {
      fail(position < kCount ? std::string(name) + " is given more than once" : unknown(name));
    }
  }

  std::optional<std::string_view> digits(dom::element value, std::string_view name) {
    if (value.is_int64()) return digits_.emplace_front(std::to_string(value.get_int64().value()));
    if (value.is_uint64()) return digits_.emplace_front(std::to_string(value.get_uint64().value()));
    fail(std::string(name) + " must be a string or a whole number");
    return std::nullopt;
  }

  std::string unknown(std::string_view name) const {
    std::string list;
    for (const std::string_view each : names_) list.append(list.empty() ? "" : ", ").append(each);
    return formatted("unknown field '{}': the fields are {}",
                     escaped(name.substr(0, kShownFieldBytes)), list);
  }

  void fail(std::string message) {
    if (!error_) error_ = Error{std::move(message)};
  }

  const Names& names_;
  std::array<std::optional<dom::element>, kCount> values_;
  std::forward_list<std::string> digits_;
  std::optional<Error> error_;
};

constexpr Fields<2>::Names kBatchFields{"takes", "highest"};
constexpr Fields<4>::Names kTakeFields{"reference", "date", "fingerprint", "period"};

Response malformed(std::string message) {
  return not_done({Verdict::kInvalidRequest, std::move(message)}, false);
}

std::optional<Response> read_takes(dom::array elements, series::TakeList& takes) {
  for (const dom::element element : elements) {
    Fields<4> fields(element, kTakeFields);
    const series::WrittenTake take{fields.text(0), fields.text(1), fields.text(2), fields.text(3)};
    const std::optional<Error>& error = fields.error();
    const Result<bool> fits = error ? Result<bool>(*error) : add_written(takes, take);
    if (!fits) return not_done(refuse_written(take, takes.size(), fits.error()), false);
    if (!*fits) return bad_request(series::too_large(takes), Status::kContentTooLarge);
  }
  return std::nullopt;
}

}  // namespace

std::optional<Response> read_batch(std::string_view body, series::TakeMany& batch) {
  if (body.starts_with(kByteOrderMark)) body.remove_prefix(kByteOrderMark.size());
  if (body.empty()) return malformed("the body is missing: send " + std::string(kExample));
  dom::parser parser;
  dom::element root;
  if (const auto error = parser.parse(body.data(), body.size()).get(root);
      error != simdjson::SUCCESS) {
    return malformed(std::string("the body is not valid JSON: ") + simdjson::error_message(error));
  }
  Fields<2> fields(root, kBatchFields);
  batch.highest = fields.text(1).value_or("");
  if (const std::optional<Error>& error = fields.error()) return malformed(error->message);
  dom::array elements;
  if (const auto& takes = fields.at(0); !takes || takes->get(elements) != simdjson::SUCCESS) {
    return malformed("takes must be an array, as in " + std::string(kExample));
  }
  return read_takes(elements, batch.takes);
}

}  // namespace ticketd::http::series_handlers
