#include "server/register/routes.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/text/times.h"
#include "http/answers.h"
#include "http/routes/parameters.h"
#include "http/routes/series.h"
#include "http/routes/series_csv.h"
#include "server/register/pages.h"
#include "services/series/checks.h"

namespace ticketd::register_pages {

namespace {

using access::Permission;
using Scans = std::vector<std::shared_ptr<series::Scan>>;

constexpr std::size_t kRowsPerPage = 100;
/// Exceptions and voids are printed, so they should rarely need a second page.
constexpr std::size_t kExceptionsPerPage = 1'000;
constexpr std::size_t kDocumentsPerPage = 20;
constexpr std::uint64_t kChartSamples = 240;
constexpr std::uint64_t kLinesPerDownloadStep = 250;
constexpr std::size_t kWholeDownloadBytesMax = 1 << 20;
/// After this time a page ends where it is, and links to the next one.
constexpr raft::Micros kScanTimeMax = 800'000;
/// The status page repeats the search for paused series every two seconds, so it must be short.
constexpr raft::Micros kPausedTimeMax = 100'000;
/// A page waits this long for a digest. Then it appears without one, and reloads.
constexpr raft::Micros kDigestTimeMax = 5'000'000;
constexpr raft::Micros kCatchUpTimeout = 800'000;

/// `only` is the name of one series, or empty for all.
series::Selection readable(const http::Exchange& exchange, const std::string& only,
                           std::string after = {}) {
  auto includes = [principal = exchange.principal(), only](std::string_view name) mutable {
    return (only.empty() || name == only) && principal.may(Permission::kRead, {name});
  };
  return {std::move(includes), only, std::move(after)};
}

/// Runs the scans side by side. `done` gets a refusal if one of them has failed.
void run_all(series::Series& service, const Scans& scans, series::Done done) {
  struct Progress {
    std::size_t left = 0;
    series::Answer answer;
    series::Done done;
  };
  const auto progress = std::make_shared<Progress>(Progress{scans.size(), {}, std::move(done)});
  for (const std::shared_ptr<series::Scan>& scan : scans) {
    service.run_scan(scan, kScanTimeMax, [progress](series::Answer answer) {
      if (!std::holds_alternative<series::Outcome>(answer)) progress->answer = std::move(answer);
      if (--progress->left == 0) progress->done(progress->answer);
    });
  }
}

/// Returns true if the page has every series that was asked for, and none of them is paused.
bool is_whole_and_unpaused(const Wanted& wanted, const series::NameSearch& search) {
  return wanted.after.empty() && !search.has_more() &&
         std::ranges::none_of(search.found(), [](const series::Summary& each) {
           return each.is_paused || each.is_paused_by_operator;
         });
}

/// Runs `paused` only if the finished `search` shows that it may find something.
void find_paused(series::Series& service, const series::NameSearch& search,
                 std::shared_ptr<series::NameSearch> paused, series::Done done) {
  if (!search.is_any_paused()) return done(series::Outcome{});
  service.run_scan(std::move(paused), kPausedTimeMax, std::move(done));
}

http::Response as_page(http::Response response, std::string html) {
  response.body = std::move(html);
  response.type = http::ContentType::kHtml;
  response.policy = policy();
  return response;
}

/// Like error_page(), but keeps the register's links and its search.
http::Response refusal_page(const http::Response& refusal, Visit visit) {
  visit.is_current = true;  // the page has no data that could be outdated
  return as_page(refusal, html_of(explained(refusal, visit.root), visit));
}

/// A request whose page is not sent yet.
struct PendingPage {
  /// Returns a callback for scans. It sends their refusal, or else calls `next`.
  series::Done unless_refused(std::function<void(PendingPage)> next) const {
    return [*this, next = std::move(next)](const series::Answer& answer) {
      const auto* refusal = std::get_if<services::Refusal>(&answer);
      refusal == nullptr ? next(*this) : reply.send(refusal_page(http::refused(*refusal), visit));
    };
  }
  void send(const Page& page) const {
    const http::Status status = page.is_missing ? http::Status::kNotFound : http::Status::kOk;
    reply.send(as_page({.status = status}, html_of(page, visit)));
  }

  series::Series& service;
  http::Reply reply;
  Visit visit;
};

/// One request, from its parameters to its page. Unknown parameters are ignored, because other
/// programs add some to the links that people share.
class PageRequest : public http::Parameters {
 public:
  PageRequest(const Source& source, const http::Exchange& exchange, http::Names names)
      : Parameters(exchange.request(), {.names = names}), source_(source), exchange_(exchange) {}

  const http::Exchange& exchange() const { return exchange_; }
  /// Returns an empty string if the parameter is missing.
  std::string given(std::string_view name) { return short_text(name, series::kTextBytesMax); }
  /// Reads the required parameter `series`, which the client must be allowed to read.
  std::string series() {
    series_ = given("series");
    require(series::check(series::Show{series_}));
    return series_;
  }
  std::string period() {
    std::string label = given("period");
    if (!label.empty()) require(series::check_period(label));
    return label;
  }
  /// Returns an unset date if the parameter is missing or empty.
  series::Date date() {
    const std::string typed = given("date");
    const Result<series::Date> parsed = series::Date::parse(typed);
    if (!parsed && !typed.empty()) fail(parsed.error().message);
    return parsed ? *parsed : series::Date{};
  }

  /// If the client has followed the link of login_notice(), and has yet to log in, answers with the
  /// 401 that makes a browser ask, and returns true.
  bool demand_login() {
    if (given("login").empty() || !visit().needs_login) return false;
    const http::Response error =
        exchange_.refuse(Permission::kRead, {.name = "", .is_prefix = true}).value();
    exchange_.answer(refusal_page(error, visit()));
    return true;
  }

  /// If the request is invalid or forbidden, answers it and returns true.
  bool refuse() const {
    std::optional<http::Response> error = refusal();
    if (!error && !series_.empty()) error = exchange_.refuse(Permission::kRead, {series_});
    if (error) exchange_.answer(refusal_page(*error, visit()));
    return error.has_value();
  }

  /// Runs the scans, and calls `next` if they succeed and their series exists.
  void read(Scans scans, std::function<void(const PendingPage&)> next) const {
    if (refuse()) return;
    const http::Reply reply = exchange_.later(nullptr, kExceptionsPerPage * http::kElementBytes);
    auto scanned = [first = scans.front(), next = std::move(next),
                    is_fenced = source_.is_fenced](PendingPage page) {
      // A node that has just started may meet the other cluster while the request waits.
      page.visit.is_fenced = page.visit.is_fenced || is_fenced();
      page.visit.awaits_resume = first->awaits_resume();
      first->lacks_series() ? page.send(no_such_series(page.visit)) : next(page);
    };
    source_.catch_up(kCatchUpTimeout, [page = PendingPage{source_.series, reply, visit()},
                                       scans = std::move(scans), scanned](bool is_current) mutable {
      page.visit.is_current = is_current;
      run_all(page.service, scans, page.unless_refused(scanned));
    });
  }

  /// Runs the scans, and answers with the page that `write` makes of them.
  void show(Scans scans, std::function<Page(const Visit&)> write) const {
    read(std::move(scans),
         [write = std::move(write)](const PendingPage& page) { page.send(write(page.visit)); });
  }

  void download() {
    const series::Numbers numbers{series(), period(), 0, kLinesPerDownloadStep};
    const char separator = http::separator_in(*this);
    if (refuse()) return;
    http::send_csv(exchange_, source_.series,
                   {numbers, false, separator, true, kWholeDownloadBytesMax});
  }

 private:
  Visit visit() const {
    access::Principal& client = exchange_.principal();
    const bool may_read_all = client.may(Permission::kRead, {.name = "", .is_prefix = true});
    return {.root = exchange_.request().path() == "/register" ? "" : "../",
            .may_observe = exchange_.may(Permission::kObserve),
            .needs_login = client.has_access_file() && client.user() == nullptr && !may_read_all,
            .time_s = source_.wall_clock_ms() / 1'000,
            .is_fenced = source_.is_fenced(),
            .restricted_user = may_read_all ? "" : client.user_name()};
  }

  const Source& source_;
  const http::Exchange& exchange_;
  std::string series_;
};

void show_all_series(PageRequest& request) {
  if (request.demand_login()) return;
  const std::string show = request.given("show");
  if (!show.empty() && show != "paused") request.fail("show must be paused");
  const Wanted wanted{.text = request.given("name"),
                      .after = request.given("after"),
                      .has_only_paused = !show.empty()};
  const auto search =
      std::make_shared<series::NameSearch>(readable(request.exchange(), "", wanted.after),
                                           wanted.text, kRowsPerPage, wanted.has_only_paused);
  const auto paused = std::make_shared<series::NameSearch>(readable(request.exchange(), ""),
                                                           wanted.text, kSeriesInStatus, true);
  request.read({search}, [=](const PendingPage& pending) {
    const auto send = [=](const PendingPage& page) {
      page.send(all_series(page.visit, wanted, {*search, *paused}));
    };
    if (wanted.has_only_paused || is_whole_and_unpaused(wanted, *search)) return send(pending);
    find_paused(pending.service, *search, paused, pending.unless_refused(send));
  });
}

void show_series(PageRequest& request) {
  const std::string name = request.series(), after = request.given("after");
  const auto periods = std::make_shared<series::PeriodScan>(name, after, kRowsPerPage);
  const auto samples = std::make_shared<series::SampleScan>(name, kChartSamples);
  request.show({periods, samples},
               [=](const Visit& visit) { return one_series(visit, after, *periods, *samples); });
}

void show_voids(PageRequest& request) {
  const std::string name = request.series(), after = request.given("after");
  const auto scan = std::make_shared<series::UnnumberedScan>(name, after, kExceptionsPerPage);
  request.show({scan},
               [=](const Visit& visit) { return voids_without_number(visit, after, *scan); });
}

void show_period(const std::shared_ptr<series::DigestScan::Cache>& digests, PageRequest& request) {
  const std::string name = request.series(), show = request.given("show");
  if (!show.empty() && show != "exceptions") request.fail("show must be exceptions");
  const auto scan = std::make_shared<series::LineScan>(
      name,
      series::LineScan::Query{.period = request.period(),
                              .from = request.number("from", 0, series::kNumberMax).value_or(0),
                              .number = request.given("number"),
                              .has_only_exceptions = !show.empty(),
                              .limit = show.empty() ? kRowsPerPage : kExceptionsPerPage,
                              .date = request.date()});
  // The digest comes second, because a typed number may lead to another period.
  request.read({scan}, [=](const PendingPage& pending) {
    const auto digest = std::make_shared<series::DigestScan>(
        name, scan->query().period, digests,
        [reply = pending.reply] { return reply.probe_is_abandoned(); });
    const auto send = [scan, digest](const PendingPage& page) {
      page.send(one_period(page.visit, *scan, *digest));
    };
    if (!scan->account() || !scan->account()->period.closed) return send(pending);
    pending.service.run_scan(digest, kDigestTimeMax, pending.unless_refused(send));
  });
}

void find_document(PageRequest& request) {
  const Wanted wanted{request.given("document"),
                      request.given("series").empty() ? "" : request.series(),
                      request.given("after")};
  if (wanted.text.empty()) request.fail("Type the number or the reference of a document.");
  const auto search = std::make_shared<series::DocumentSearch>(
      readable(request.exchange(), wanted.series, wanted.after), wanted.text, kDocumentsPerPage);
  request.show({search},
               [=](const Visit& visit) { return found_documents(visit, wanted, *search); });
}

}  // namespace

std::vector<http::Route> routes(const Source& source) {
  const auto get = [&source](std::string_view path,
                             const std::function<void(PageRequest&)>& handler,
                             std::vector<std::string_view> names) {
    const auto answer = [source, handler,
                         names = std::move(names)](const http::Exchange& exchange) {
      PageRequest request(source, exchange, names);
      handler(request);
    };
    return http::Route{.path = path,
                       .method = http::Method::kGet,
                       .answer = answer,
                       .needs = Permission::kRead,
                       .has_names_in_parameters = true,
                       .is_page = true};
  };
  const auto digests = std::make_shared<series::DigestScan::Cache>();
  return {get("/register", show_all_series, {"name", "show", "after", "login"}),
          get("/register/series", show_series, {"series", "after"}),
          get("/register/voids", show_voids, {"series", "after"}),
          get("/register/period", std::bind_front(show_period, digests),
              {"series", "period", "show", "from", "number", "date"}),
          get("/register/csv", &PageRequest::download, {"series", "period", "separator"}),
          get("/register/find", find_document, {"document", "series", "after"})};
}

http::Response error_page(http::Response refusal, const std::string& root) {
  std::string html = plain_html_of(explained(refusal, root));
  return as_page(std::move(refusal), std::move(html));
}

/// Released versions have the parameters `series` and `document`, so they keep working.
void write_status_section(const Source& source, const http::Exchange& exchange,
                          std::function<void(status::Html)> done) {
  static constexpr std::string_view kNames[] = {"series", "document"};
  PageRequest request(source, exchange, kNames);
  series::Selection selection = readable(exchange, "");
  selection.prefix = request.given("series");
  const std::string document = request.given("document");
  const auto first = std::make_shared<series::NameSearch>(selection, "", kSeriesInStatus);
  const auto search =
      std::make_shared<series::DocumentSearch>(selection, document, kDocumentsPerPage);
  const auto paused = std::make_shared<series::NameSearch>(selection, "", kSeriesInStatus, true);
  const auto write = [=, done = std::move(done)](const series::Answer& /*answer*/) {
    done(status_section({.is_fenced = source.is_fenced()}, {*first, *paused}, document, *search));
  };
  run_all(source.series, document.empty() ? Scans{first} : Scans{first, search},
          [=](const series::Answer& answer) {
            if (!std::holds_alternative<series::Outcome>(answer)) return write(answer);
            find_paused(source.series, *first, paused, write);
          });
}

}  // namespace ticketd::register_pages
