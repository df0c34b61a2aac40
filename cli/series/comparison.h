// Compares the register of a series with the application's list, in one pass over both.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "cli/lists/document_list.h"
#include "services/series/request.h"

namespace ticketd::cli {

/// A number on which the register and the list differ.
struct Difference {
  enum class Kind : std::uint8_t {
    kUnused,
    /// An imported document that the list lacks. Only `check` reports it.
    kMissingImport,
    kUnknown,
    kOtherReference,
    kVoidButUsed,
    kVoidOnlyInList,
    kListedTwice,
    /// Another date, fingerprint or text.
    kChanged,
  };

  /// Returns a line for users, without a newline.
  std::string text(const series::Numbering& numbering) const;

  Kind kind = Kind::kUnused;
  /// Null for kUnused and kMissingImport. All pointers are valid only during the report.
  const Listed* listed = nullptr;
  /// Null if the register lacks the number, and for kListedTwice.
  const series::Document* document = nullptr;
  /// The other line of kListedTwice.
  const Listed* twin = nullptr;
  /// The position of `listed` in the list.
  std::size_t position = 0;
};

/// Fails if the leader would refuse the line's text or date. The message is the rest of a sentence
/// about the number.
Status check_fit(const series::Document& line, const series::Numbering& numbering,
                 std::uint64_t now_s);

/// Returns an empty period if the series of this Show lacks it.
const series::Period& period_in(const series::Outcome& shown, const std::string& label);
/// Returns true if a document with this period and date can no longer be imported or voided.
bool is_final(const series::Outcome& shown, const std::string& period, series::Date date);
/// Like is_final(), for adding a document. A closing during a recovery's pause still allows that.
bool is_sealed(const series::Outcome& shown, const std::string& period, series::Date date);
/// Returns true if the difference only comes from canceling a document that is final.
bool is_late_cancellation(const Difference& difference, const series::Outcome& shown);
/// Returns the note about such documents, given the texts of their numbers.
std::string late_cancellations_text(const std::set<std::string>& numbers);
/// Fails if the period is new, and its label must be a mistake.
Status check_new_period(const series::Outcome& shown, const std::string& label);

/// Call add() with each line of the register, in order, and then finish().
class RegisterComparison {
 public:
  using Report = std::function<void(const Difference&)>;

  /// `list` must be in the order of the register. It and `numbering` must outlive this object.
  RegisterComparison(const PackedList& list, const series::Numbering& numbering, Report report)
      : list_(list), numbering_(numbering), report_(std::move(report)) {
    advance();
  }

  /// Reports the numbers below `start` as unknown too, and calls `on_match` with each line that is
  /// the register's document.
  void prepare_import(Report on_match) { on_match_ = std::move(on_match); }
  /// Returns true if the list has a document with this number.
  bool add(const series::Document& document);
  void finish();
  /// Number of lines of the list whose numbers are from before ticketd. They cannot be compared.
  std::uint64_t from_before() const { return from_before_; }
  /// Number of void lines of the register that the list lacks. These are not reported, because an
  /// application may delete a draft after it has voided it.
  std::uint64_t unlisted_voids() const { return unlisted_voids_; }
  /// Number of imported documents that the list lacks. An application need not store those.
  std::uint64_t unlisted_imports() const { return unlisted_imports_; }

 private:
  /// Compares the next line of the list with the next line of the register, which may be null.
  /// Returns true if the list's line is a document with that number.
  bool compare_next(const series::Document* document);
  void advance();
  bool is_import() const { return on_match_ != nullptr; }

  // The functions below examine the current line of the list.
  bool is_from_before(const series::Document* document) const;
  bool repeats_previous() const;
  bool is_listed_twice() const;
  /// Reports how the line differs from the register's line with the same number.
  void compare_with(const series::Document& document) const;
  void report(Difference::Kind kind, const series::Document* document) const;

  const PackedList& list_;
  const series::Numbering& numbering_;
  const Report report_;
  Report on_match_;
  /// Three consecutive lines of the list. `next_` is unset at its end.
  std::optional<Listed> previous_;
  std::optional<Listed> current_;
  std::optional<Listed> next_;
  /// The position of `current_` in the list.
  std::size_t position_ = 0;
  std::size_t unpacked_ = 0;
  std::uint64_t from_before_ = 0;
  std::uint64_t unlisted_voids_ = 0;
  std::uint64_t unlisted_imports_ = 0;
};

}  // namespace ticketd::cli
