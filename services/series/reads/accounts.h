// Scans that go through the register of one series.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/series/reads/scan.h"

namespace ticketd::series {

/// A period, with all that is needed to account for its numbers.
struct Account {
  Period period;
  /// Definition::start, or a lower number that was imported.
  std::uint64_t first = 0;
  std::string first_text;
  /// How many of its numbers are from before ticketd.
  std::uint64_t before = 0;
  /// The Imprint::format of its first and its last number.
  std::uint64_t first_format = 0, last_format = 0;
};

/// Reads the periods whose labels sort after `after`.
class PeriodScan final : public Scan {
 public:
  PeriodScan(std::string series, std::string after, std::size_t limit)
      : Scan(std::move(series)), after_(std::move(after)), limit_(limit) {}
  const std::vector<Account>& accounts() const { return accounts_; }

 private:
  services::Range begin() override;
  void visit(std::string_view label, std::string_view record) override;
  std::vector<std::string> wanted(const services::StateStore& state) const override;
  void look_up(const services::StateStore& state) override;

  const std::string after_;
  const std::size_t limit_;
  std::vector<std::pair<std::string, StoredPeriod>> visited_;
  std::vector<Account> accounts_;
};

/// Reads `count` documents that are spread evenly over all periods, or all if there are fewer.
class SampleScan final : public Scan {
 public:
  SampleScan(std::string series, std::uint64_t count) : Scan(std::move(series)), count_(count) {}
  const std::vector<Document>& samples() const { return samples_; }

 private:
  services::Range begin() override;
  void visit(std::string_view label, std::string_view record) override;
  std::vector<std::string> wanted(const services::StateStore& state) const override;
  void look_up(const services::StateStore& state) override;

  const std::uint64_t count_;
  std::uint64_t chosen_ = 0;
  /// Number of documents in the periods that were visited.
  std::uint64_t passed_ = 0;
  std::vector<Place> places_;
  std::vector<Document> samples_;
};

/// Reads the lines of a period, in the order of their numbers.
class LineScan final : public Scan {
 public:
  struct Query {
    std::string period;
    std::uint64_t from = 0;
    /// If not empty, replaces `from`. It is what a user has typed: digits, or the text of a number,
    /// which may also replace `period`.
    std::string number{};
    /// Skips the lines that are simply issued, and joins like ones that are not void.
    bool has_only_exceptions = false;
    std::size_t limit = 0;
    /// If set, moves `from` on to the first document of this day or a later one. A document without
    /// a date counts by the day of its take.
    Date date{};
  };
  /// Consecutive numbers that are in the same state.
  struct Run {
    Document first;
    std::uint64_t count = 1;
    /// May be empty if the run is one number.
    std::string last_text{};
  };
  /// The documents in one format, among all lines that the page covers.
  struct FormatUse {
    PrintedNumber first, last;
    std::uint64_t documents = 0;
  };

  LineScan(std::string series, Query query) : Scan(std::move(series)), query_(std::move(query)) {}
  /// Once the scan has begun, `period` and `from` are what `number` stands for.
  const Query& query() const { return query_; }
  /// Returns true if Query::number or Query::date has led to one of the period's numbers.
  bool has_number() const;
  /// Returns true until the scan has found a document for Query::date.
  bool seeks_date() const { return query_.date.is_set() && !is_number_; }
  /// Unset if the period has no number.
  const std::optional<Account>& account() const { return account_; }
  const std::vector<Run>& runs() const { return runs_; }
  /// In the order of their first documents. Empty if the series has never had another format.
  const std::vector<FormatUse>& formats() const { return formats_; }
  std::string text_of(const PrintedNumber& number) const;
  /// The first number of the next page.
  std::uint64_t next() const { return next_; }

 private:
  services::Range begin() override;
  void visit(std::string_view key, std::string_view record) override;
  std::vector<std::string> wanted(const services::StateStore& state) const override;
  void look_up(const services::StateStore& state) override;
  void read_number();
  /// Returns false if the line belongs to the next page.
  bool add_to_runs(std::uint64_t number, const Line& line);
  void note_format(std::uint64_t number, Imprint imprint);
  bool continues_run(std::uint64_t number, const Line& line) const;
  void end_run();

  Query query_;
  bool is_number_ = false;
  /// Decided in the first step, so that `formats_` covers all lines or none.
  bool notes_formats_ = false;
  std::optional<Account> account_;
  std::vector<Run> runs_;
  std::vector<FormatUse> formats_;
  /// Set until end_run() has printed the end of the last run. Printing each line would be slow.
  std::optional<Imprint> last_imprint_;
  std::uint64_t next_ = 0;
};

/// Finds the references that were voided before they had a number. They have no lines, so it goes
/// through all references of the series.
class UnnumberedScan final : public Scan {
 public:
  /// `after` is last() of the previous page, or empty.
  UnnumberedScan(std::string series, std::string_view after, std::size_t limit)
      : Scan(std::move(series)), packed_last_(packed(after)), limit_(limit) {}
  const std::vector<Document>& voids() const { return voids_; }
  std::string last() const { return unpacked(packed_last_); }

 private:
  services::Range begin() override;
  void visit(std::string_view packed_reference, std::string_view record) override;

  std::string packed_last_;
  const std::size_t limit_;
  std::vector<Document> voids_;
};

}  // namespace ticketd::series
