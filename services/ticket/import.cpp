#include "services/ticket/import.h"

#include <variant>

#include "base/bytes.h"
#include "base/check.h"

namespace ticketd::ticket {
namespace {

/// Version of the request and reply formats.
constexpr std::uint8_t kImportVersion = 1;
/// Replaces the version in a request for Kind::kCreate.
constexpr std::uint8_t kCreateVersion = 2;
constexpr std::size_t kFaultBytesMax = 1 << 10;

bool is_behind(const Answer& answer) {
  const auto* not_done = std::get_if<Refusal>(&answer);
  return not_done != nullptr && not_done->why == Reason::kBehind;
}

}  // namespace

std::string encode_import(std::span<const Move> moves, Kind kind) {
  ENSURE(!moves.empty() && moves.size() <= kMaxMoves);
  ENSURE(kind == Kind::kAdvance || kind == Kind::kCreate);
  ByteWriter out;
  out.u8(kind == Kind::kCreate ? kCreateVersion : kImportVersion);
  out.varint(moves.size());
  for (const Move& move : moves) {
    out.string(move.sequence);
    out.varint(move.last);
  }
  return out.take();
}

Result<std::vector<Request>> decode_import(std::string_view bytes) {
  ByteReader in(bytes);
  const std::uint8_t version = in.u8();
  const std::uint64_t count = in.varint();
  const bool is_known = version == kImportVersion || version == kCreateVersion;
  if (!in.ok() || !is_known || count == 0 || count > kMaxMoves) {
    return Error{
        "the leader runs a different version of ticketd and cannot read this import. Run the "
        "import again with the same ticketd version as the cluster"};
  }
  std::vector<Request> requests;
  for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
    Request& request = requests.emplace_back();
    request.kind = version == kCreateVersion ? Kind::kCreate : Kind::kAdvance;
    request.sequence = in.string(kMaxNameBytes);
    request.value = in.varint();
  }
  if (!in.at_end()) {
    return Error{"the import is corrupt"};
  }
  return requests;
}

Imported imported(const GroupAnswer& answers) {
  Imported result;
  if (const auto* not_done = std::get_if<Refusal>(&answers)) {
    result.fault = not_done->message;
  } else if (const auto* unknown = std::get_if<Unknown>(&answers)) {
    result.fault = unknown->message;
  } else {
    for (const Answer& answer : std::get<std::vector<Answer>>(answers)) {
      result.left_alone += is_behind(answer) ? 1U : 0U;
    }
  }
  return result;
}

std::string encode(const Imported& imported) {
  ByteWriter out;
  out.u8(kImportVersion);
  out.varint(imported.left_alone);
  out.string(std::string_view(imported.fault).substr(0, kFaultBytesMax));
  return out.take();
}

Result<Imported> decode_imported(std::string_view bytes) {
  ByteReader in(bytes);
  const std::uint8_t version = in.u8();
  Imported result;
  result.left_alone = in.varint();
  result.fault = in.string(kFaultBytesMax);
  if (version != kImportVersion || !in.at_end()) {
    return Error{
        "the leader's reply does not match the import: check that all members run the same "
        "version"};
  }
  return result;
}

}  // namespace ticketd::ticket
