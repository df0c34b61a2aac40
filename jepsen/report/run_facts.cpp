#include "jepsen/report/run_facts.h"

#include <cmath>
#include <fstream>
#include <nlohmann/json.hpp>

#include "jepsen/history/fault_window.h"

namespace ticketd::jepsen {

namespace {

using Json = nlohmann::ordered_json;

/// JSON cannot express infinity (service never recovered), so it is written as null.
Json milliseconds_of(double value) { return std::isfinite(value) ? Json(value) : Json(nullptr); }

Json milliseconds_of(const std::optional<Outage>& outage) {
  return outage ? Json(outage->length_ms()) : Json(nullptr);
}

/// An unknown name is undecided, so that it cannot pass.
Rating rating_named(const std::string& name) {
  for (const Rating rating :
       {Rating::kNotChecked, Rating::kValid, Rating::kFailed, Rating::kViolated}) {
    if (name == name_of(rating)) return rating;
  }
  return Rating::kUndecided;
}

Json summary_of(const FaultSummary& fault) {
  Json json = {{"fault", fault.fault},           {"count", fault.count},
               {"operations", fault.operations}, {"ok", fault.ok},
               {"unknown", fault.unknown},       {"recoveries_ms", Json::array()}};
  for (const double recovery : fault.recoveries_ms) {
    json["recoveries_ms"].push_back(milliseconds_of(recovery));
  }
  json["longest_outage_ms"] = milliseconds_of(fault.outage);
  return json;
}

}  // namespace

Status write_run_facts(const std::filesystem::path& path, const RunFacts& facts,
                       const std::string& verdict, const std::vector<FaultSummary>& faults,
                       const std::optional<Outage>& outage) {
  Json json = {
      {"verdict", verdict},           {"failures", facts.failures},
      {"command", facts.command},     {"election_timeout_ms", facts.election_timeout.count()},
      {"parameters", Json::object()}, {"faults", Json::array()}};
  for (const auto& [name, value] : facts.parameters) json["parameters"][name] = value;
  for (const FaultSummary& fault : faults) json["faults"].push_back(summary_of(fault));
  json["longest_outage_ms"] = milliseconds_of(outage);
  json["left_out"] = facts.left_out;
  for (const Judgment& each : facts.judgments) {
    json["verdicts"][each.name] = {{"verdict", name_of(each.rating)},
                                   {"promise", each.promise},
                                   {"basis", each.basis},
                                   {"problems", each.problems}};
  }
  std::ofstream file(path, std::ios::trunc);
  // Failures quote the output of nodes, which may not be valid UTF-8.
  file << json.dump(1, ' ', false, Json::error_handler_t::replace) << '\n';
  file.close();
  return file ? Status() : Error{"cannot write " + path.string()};
}

Result<RunFacts> read_run_facts(const std::filesystem::path& path) {
  std::ifstream file(path);
  if (!file) return Error{path.string() + ": cannot be read"};
  try {
    const auto json = Json::parse(file);
    RunFacts facts;
    facts.command = json.at("command").get<std::string>();
    facts.election_timeout =
        std::chrono::milliseconds(json.at("election_timeout_ms").get<std::int64_t>());
    facts.failures = json.at("failures").get<std::vector<std::string>>();
    for (const auto& [name, value] : json.at("parameters").items()) {
      facts.parameters.emplace_back(name, value.get<std::string>());
    }
    facts.left_out = json.value("left_out", "");
    const Json verdicts = json.value("verdicts", Json::object());
    for (const auto& each : verdicts.items()) {
      const auto text = [&](const char* key) { return each.value().at(key).get<std::string>(); };
      facts.judgments.push_back({each.key(), text("promise"), rating_named(text("verdict")),
                                 text("basis"), text("problems")});
    }
    return facts;
  } catch (const nlohmann::json::exception& error) {
    return Error{path.string() + ": " + error.what()};
  }
}

}  // namespace ticketd::jepsen
