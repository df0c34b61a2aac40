#include "server/register/routes.h"

#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "base/text/times.h"
#include "http/answers.h"
#include "http/routes/series.h"
#include "http/routes/series_csv.h"
#include "http/routes/strict_parameters.h"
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
constexpr std::size_t kSeriesInStatus = 5;
constexpr std::uint64_t kChartSamples = 240;
constexpr std::uint64_t kLinesPerDownloadStep = 250;
constexpr std::size_t kWholeDownloadBytesMax = 1 << 20;
/// After this time a page ends where it is, and links to the next one.
constexpr raft::Micros kScanTimeMax = 800'000;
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
    service.run(scan, kScanTimeMax, [progress](series::Answer answer) {
      if (!std::holds_alternative<series::Outcome>(answer)) progress->answer = std::move(answer);
      if (--progress->left == 0) progress->done(progress->answer);
    });
  }
}

/// Gives the response this page as its body.
http::Response as_page(http::Response response, const Page& page, const Visit& visit) {
  response.body = html_of(page, visit, now_s());
  response.type = http::ContentType::kHtml;
  response.policy = policy();
  return response;
}

http::Response error_page(http::Response error, Visit visit) {
  Page page{std::string(http::reason_phrase(error.status))};
  error.body.pop_back();  // the newline
  page.body << "<section><p>" << text(error.body) << "</p></section>";
  visit.is_current = true;  // the page has no data that could be outdated
  return as_page(std::move(error), page, visit);
}

/// One request, from its parameters to its page. Unknown parameters are ignored, because other
/// programs add some to the links that people share.
class PageRequest : public http::StrictParameters {
 public:
  PageRequest(const Source& source, const http::Exchange& exchange)
      : StrictParameters(exchange.request()), source_(source), exchange_(exchange) {}

  const http::Exchange& exchange() const { return exchange_; }
  /// Returns an empty string if the parameter is missing.
  std::string given(std::string_view name) {
    std::string value = text(name).value_or("");
    if (value.size() > series::kTextBytesMax) fail(std::string(name) + " is too long");
    return value.substr(0, series::kTextBytesMax);
  }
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

  /// If the request is invalid or forbidden, answers it and returns true.
  bool refuse() const {
    std::optional<http::Response> error = refusal();
    if (!error && !series_.empty()) error = exchange_.refuse(Permission::kRead, {series_});
    if (error) exchange_.answer(error_page(*error, visit()));
    return error.has_value();
  }

  /// Runs the scans, and answers with the page that `write` makes of them.
  void show(Scans scans, std::function<Page(const Visit&)> write) const {
    if (refuse()) return;
    const http::Reply reply = exchange_.later(nullptr, kExceptionsPerPage * http::kElementBytes);
    source_.catch_up(kCatchUpTimeout, [&service = source_.series, scans = std::move(scans),
                                       write = std::move(write), reply,
                                       visit = visit()](bool is_current) mutable {
      visit.is_current = is_current;
      run_all(service, scans, [=](const series::Answer& answer) mutable {
        if (const auto* refusal = std::get_if<services::Refusal>(&answer)) {
          return reply.send(error_page(http::refused(*refusal), visit));
        }
        visit.awaits_resume = scans.front()->awaits_resume();
        const Page page = scans.front()->lacks_series() ? no_such_series(visit) : write(visit);
        const http::Status status = page.is_missing ? http::Status::kNotFound : http::Status::kOk;
        reply.send(as_page({.status = status}, page, visit));
      });
    });
  }

  void download() {
    const series::Numbers numbers{series(), period(), 0, kLinesPerDownloadStep};
    const char separator = http::separator_in(*this);
    if (refuse()) return;
    const std::string name = numbers.series + (numbers.period.empty() ? "" : "-" + numbers.period);
    http::send_csv(exchange_, source_.series,
                   {numbers, false, separator, name + ".csv", kWholeDownloadBytesMax});
  }

 private:
  Visit visit() const {
    return {exchange_.request().path() == "/register" ? "" : "../",
            exchange_.may(Permission::kObserve)};
  }

  const Source& source_;
  const http::Exchange& exchange_;
  std::string series_;
};

void show_all_series(PageRequest& request) {
  const Wanted wanted{.text = request.given("name"), .after = request.given("after")};
  const auto search = std::make_shared<series::NameSearch>(
      readable(request.exchange(), "", wanted.after), wanted.text, kRowsPerPage);
  request.show({search}, [=](const Visit& visit) { return all_series(visit, wanted, *search); });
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

void show_period(PageRequest& request) {
  const std::string name = request.series(), show = request.given("show");
  if (!show.empty() && show != "exceptions") request.fail("show must be exceptions");
  const auto scan = std::make_shared<series::LineScan>(
      name,
      series::LineScan::Query{.period = request.period(),
                              .from = request.number("from", 0, series::kNumberMax).value_or(0),
                              .number = request.given("number"),
                              .has_only_exceptions = !show.empty(),
                              .limit = show.empty() ? kRowsPerPage : kExceptionsPerPage});
  request.show({scan}, [=](const Visit& visit) { return one_period(visit, *scan); });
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
  const auto get = [&source](std::string_view path, auto handler) {
    const auto answer = [source, handler](const http::Exchange& exchange) {
      PageRequest request(source, exchange);
      std::invoke(handler, request);
    };
    return http::Route{.path = path,
                       .method = http::Method::kGet,
                       .answer = answer,
                       .needs = Permission::kRead,
                       .has_names_in_parameters = true};
  };
  return {get("/register", show_all_series),
          get("/register/series", show_series),
          get("/register/voids", show_voids),
          get("/register/period", show_period),
          get("/register/csv", &PageRequest::download),
          get("/register/find", find_document)};
}

/// Released versions have the parameters `series` and `document`, so they keep working.
void write_status_section(const Source& source, const http::Exchange& exchange,
                          std::function<void(status::Html)> done) {
  PageRequest request(source, exchange);
  series::Selection selection = readable(exchange, "");
  selection.prefix = request.given("series");
  const std::string document = request.given("document");
  const auto first = std::make_shared<series::NameSearch>(selection, "", kSeriesInStatus);
  const auto search =
      std::make_shared<series::DocumentSearch>(selection, document, kDocumentsPerPage);
  run_all(source.series, document.empty() ? Scans{first} : Scans{first, search},
          [=, done = std::move(done)](const series::Answer& /*answer*/) {
            done(status_section({}, *first, document, *search));
          });
}

}  // namespace ticketd::register_pages
