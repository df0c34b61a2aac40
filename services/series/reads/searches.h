// Scans that go through all series that a client may read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/series/reads/scan.h"

namespace ticketd::series {

/// Returns what a user may mean by a reference or a number: the text as it is, without the spaces
/// around it, and that in lower and in upper case. Leaves out what no reference can be.
std::vector<std::string> spellings_of(std::string_view typed);

/// A number that a user may mean, with the text that its document must have.
struct Reading {
  Place place;
  std::string text;
};
/// Reads the text of a number whose counter may have too few or too many leading zeros. The exact
/// reading comes first.
std::vector<Reading> readings_of(const Numbering& numbering, const std::string& text);

/// Selects series by their names.
struct Selection {
  std::function<bool(std::string_view name)> includes;
  std::string prefix{};
  /// Search::last() of the previous page.
  std::string after{};
};

class Search : public Scan {
 public:
  /// The last series that was searched. It is always selected, so a client may see its name.
  const std::string& last() const { return last_; }

 protected:
  Search(Selection selection, std::size_t series_per_step)
      : selection_(std::move(selection)), series_per_step_(series_per_step) {}
  /// Returns false if the series belongs to the next page.
  virtual bool search(std::string_view name, std::string_view record) = 0;
  void end_page_after(std::string_view name);

 private:
  services::Range begin() final;
  void visit(std::string_view key, std::string_view value) final;
  bool may_end_page() const final { return !last_.empty(); }

  const Selection selection_;
  const std::size_t series_per_step_;
  std::string last_;
};

/// Finds the series whose names contain a text. Ignores the case of ASCII letters.
class NameSearch final : public Search {
 public:
  NameSearch(Selection selection, std::string_view text, std::size_t limit,
             bool has_only_paused = false);
  const std::vector<Summary>& found() const { return found_; }
  /// Returns true if any series is paused, selected or not. Requires that the scan has run.
  bool is_any_paused() const { return totals().paused_series > 0; }

 private:
  bool search(std::string_view name, std::string_view record) override;

  const std::string text_;
  const std::size_t limit_;
  const bool has_only_paused_;
  std::vector<Summary> found_;
};

/// Finds the documents that have one of the spellings_of() a text as their reference or their
/// number, by readings_of(). Mere digits also stand for that number of a series' current period.
class DocumentSearch final : public Search {
 public:
  struct Found {
    std::string series;
    Document document;

    bool operator==(const Found&) const = default;
  };

  /// A page ends with the series in which it has reached `limit` documents.
  DocumentSearch(Selection selection, std::string_view text, std::size_t limit);
  const std::vector<Found>& found() const { return found_; }
  /// Returns true if the text was taken for a number of the current period, but of no other.
  bool has_skipped_periods() const { return has_skipped_periods_; }

 private:
  /// A series whose records are looked up in the next step.
  struct Candidate {
    std::string name;
    std::uint64_t id = 0;
    /// An empty text fits any document.
    std::vector<Reading> numbers;
  };

  bool search(std::string_view name, std::string_view record) override;
  std::vector<std::string> wanted(const services::StateStore& state) const override;
  void look_up(const services::StateStore& state) override;
  void add(const std::string& series, std::optional<Document> document);

  const std::size_t limit_;
  const std::vector<std::string> spellings_;
  const std::optional<std::uint64_t> counter_;
  std::vector<Candidate> candidates_;
  std::vector<Found> found_;
  bool has_skipped_periods_ = false;
};

}  // namespace ticketd::series
