#include "base/text/format.h"
#include "base/text/json.h"
#include "cli/commands/bench_view.h"

#include <array>
#include <cmath>
#include <vector>

namespace ticketd::cli {
namespace {

struct Quantile {
  const char* text;
  const char* json;
  double part;
};
constexpr std::array<Quantile, 4> kQuantiles{
    {{"p50", "p50", 0.5}, {"p90", "p90", 0.9}, {"p99", "p99", 0.99}, {"p99.9", "p99_9", 0.999}}};

/// Converts nanoseconds to microseconds, rounded to one decimal place.
double micros(double nanos) { return std::round(nanos / 100) / 10; }
double micros(std::uint64_t nanos) { return micros(static_cast<double>(nanos)); }

double seconds(load::Nanos nanos) { return static_cast<double>(nanos) / 1e9; }

std::string fixed(double value, int digits) { return formatted("{:.{}f}", value, digits); }

/// Formats a number with separators, such as "1,234,567".
std::string grouped(double value) {
  std::string text = fixed(value, 0);
  for (std::size_t at = text.size(); at > 3; at -= 3) {
    text.insert(at - 3, ",");
  }
  return text;
}
std::string grouped(std::uint64_t value) { return grouped(static_cast<double>(value)); }

const char* protocol_name(load::Protocol protocol) {
  if (protocol == load::Protocol::kZookeeper) return "zookeeper";
  return protocol == load::Protocol::kHttp ? "http" : "redis";
}

std::string line(const std::string& name, const std::string& value, const std::string& more = "") {
  std::string out = formatted("{:<16} {:>14}  {}", name, value, more);
  out.erase(out.find_last_not_of(' ') + 1);
  return out + "\n";
}

}  // namespace

std::string bench_text(const load::Options& options, const load::Report& report) {
  std::string load =
      formatted("{} clients, pipeline {}", grouped(options.clients), grouped(options.pipeline));
  if (options.work.batch != 0) {
    load += formatted(", {} operations in a request", grouped(options.work.batch));
  }
  if (options.rate != 0) {
    load += formatted(", {} requests a second", grouped(options.rate));
  }
  std::string out = formatted("{}, {} s over {}\n\n", load, fixed(seconds(report.duration), 2),
                              protocol_name(options.work.protocol));
  out += line("operations/s", grouped(report.done_per_second()));
  out += line("operations", grouped(report.done()));
  if (options.work.takes_tickets() && options.work.count > 1) {
    out += line("tickets/s",
                grouped(report.done_per_second() * static_cast<double>(options.work.count)));
  }
  for (std::size_t i = 1; i < load::kOutcomes; ++i) {
    if (report.outcomes[i] != 0) {
      out += line(load::kOutcomeNames[i], grouped(report.outcomes[i]));
    }
  }
  if (report.unsent != 0) {
    out += line("unsent", grouped(report.unsent));
  }
  if (!report.first_failure.empty()) {
    out += formatted("first failure    {}\n", report.first_failure);
  }
  out += "\nlatency\n" + line("  mean", fixed(micros(report.latency.mean()), 1), "us");
  for (const Quantile& quantile : kQuantiles) {
    out += line(std::string("  ") + quantile.text,
                fixed(micros(report.latency.at(quantile.part)), 1), "us");
  }
  out += line("  max", fixed(micros(report.latency.max()), 1), "us");
  out += line("longest silence", fixed(micros(report.longest_silence), 1), "us");
  return out;
}

std::string bench_json(const load::Options& options, const load::Report& report) {
  Json json = Json::object();
  json.add("protocol", protocol_name(options.work.protocol));
  json.add("clients", options.clients);
  json.add("pipeline", options.pipeline);
  if (options.work.batch != 0) json.add("batch", options.work.batch);
  json.add("rate", options.rate == 0 ? Json() : Json(options.rate));
  json.add("seconds", seconds(report.duration));
  json.add("operations", report.done());
  json.add("operations_per_second", std::round(report.done_per_second() * 10) / 10);
  Json failures = Json::object();
  for (std::size_t i = 1; i < load::kOutcomes; ++i) {
    failures.add(load::kOutcomeNames[i], report.outcomes[i]);
  }
  failures.add("unsent", report.unsent);
  json.add("failures", failures);
  json.add("first_failure", report.first_failure.empty() ? Json() : Json(report.first_failure));
  json.add("connects", report.connects);
  json.add("longest_silence_us", micros(report.longest_silence));
  Json latency = Json::object();
  latency.add("mean", micros(report.latency.mean()));
  for (const Quantile& quantile : kQuantiles) {
    latency.add(quantile.json, micros(report.latency.at(quantile.part)));
  }
  latency.add("max", micros(report.latency.max()));
  json.add("latency_us", latency);
  Json histogram = Json::array();
  for (const load::Histogram::Bucket& bucket : report.latency.buckets()) {
    Json pair = Json::array();
    pair.push_back(micros(bucket.highest));
    pair.push_back(bucket.count);
    histogram.push_back(pair);
  }
  json.add("histogram_us", histogram);
  return json.text() + "\n";
}

std::string progress_line(const load::Progress& progress) {
  std::string out = formatted("{} s: {}/s, p50 {} us, p99 {} us",
                              fixed(seconds(progress.elapsed), 0), grouped(progress.done),
                              fixed(micros(progress.p50), 1), fixed(micros(progress.p99), 1));
  if (progress.failed != 0) {
    out += ", not done " + grouped(progress.failed);
  }
  return out + (progress.warming_up ? " (warming up)" : "");
}

}  // namespace ticketd::cli
