#include "base/text/json.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/bytes.h"
#include "base/check.h"
#include "base/utf8.h"

namespace ticketd {
namespace {

using nlohmann::ordered_json;

std::string dumped(const ordered_json& value, int indent = -1) {
  return value.dump(indent, ' ', false, ordered_json::error_handler_t::replace);
}

void append_quoted(std::string_view text, std::string& out) {
  const auto is_plain = [](char c) {
    return static_cast<unsigned char>(c) >= ' ' && c != '"' && c != '\\';
  };
  if (std::ranges::all_of(text, is_plain) && is_utf8(text)) {
    const std::size_t begin = out.size();
    out.append(text.size() + 2, '"');
    text.copy(&out[begin + 1], text.size());
  } else {
    out += dumped(text);
  }
}

}  // namespace

Json::Json(double number) : text_(dumped(number)) {}

Json::Json(std::string_view text) { append_quoted(text, text_); }

Json::Json(std::initializer_list<std::pair<std::string_view, Json>> fields) : text_("{}") {
  for (const auto& [name, value] : fields) add(name, value);
}

Json Json::object() { return Json(std::initializer_list<std::pair<std::string_view, Json>>()); }

Json Json::array() {
  Json json;
  json.text_ = "[]";
  return json;
}

[[gnu::flatten]] Json Json::array(std::span<const std::string> texts) {
  const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
  ByteWriter out;
  out.u8('[');
  for (const std::string& text : texts) {
    if (out.size() > 1) out.u8(',');
    if (std::ranges::all_of(text, is_plain)) {
      out.u8('"');
      out.bytes(text);
      out.u8('"');
    } else {
      out.bytes(Json(text).text_);
    }
  }
  out.u8(']');
  Json json;
  json.text_ = out.take();
  return json;
}

void Json::reopen(char bracket) {
  ENSURE_EQ(text_.back(), bracket);
  text_.pop_back();
  if (text_.size() > 1) text_ += ',';
}

void Json::add(std::string_view name, const Json& value) {
  reopen('}');
  append_quoted(name, text_);
  text_.append(1, ':').append(value.text_).append(1, '}');
}

void Json::push_back(const Json& element) {
  reopen(']');
  text_.append(element.text_).push_back(']');
}

std::string Json::indented() const {
  return dumped(ordered_json::parse(std::string_view(text_)), 2);
}

}  // namespace ticketd
