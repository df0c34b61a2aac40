// Parses the options of `ticketd copy-tree`.
#include <utility>

#include "base/text/format.h"
#include "cli/options/option_values.h"

namespace ticketd::cli {
namespace {

void require_servers(Option option, const std::vector<std::string>& servers, Values& values) {
  if (servers.empty()) {
    values.wrong(formatted("copy-tree needs {} HOST:PORT: {}", spelled(option), option->text));
  }
}

bool has_form_of_path(const std::string& path) {
  return path == "/" || (path.starts_with('/') && !path.ends_with('/') && !path.contains("//"));
}

void check_subtree(const std::string& path, Values& values) {
  if (!has_form_of_path(path)) {
    values.wrong(formatted("--subtree: must be a path such as /app/config, not '{}'", path));
  }
  if (path == "/zookeeper" || path.starts_with("/zookeeper/")) {
    values.wrong("--subtree: /zookeeper is reserved for the servers and cannot be copied");
  }
}

std::vector<copy::KindRule> kinds(Values& values) {
  std::vector<copy::KindRule> rules;
  const auto add = [&](Option option, std::string pattern, copy::Kind kind) {
    if (!has_form_of_path(pattern) || pattern == "/") {
      values.wrong(formatted("{}: must start with a path such as /locks/*, not '{}'",
                             spelled(option), pattern));
    }
    rules.push_back({std::move(pattern), kind});
  };
  for (const std::string& text : values.given.all("ttl")) {
    const std::size_t equals = text.rfind('=');
    const std::string time = equals == std::string::npos ? "" : text.substr(equals + 1);
    const auto seconds = values.parsed("ttl", parse_duration(time, 1));
    add("ttl", text.substr(0, equals), {false, std::chrono::milliseconds(seconds).count()});
  }
  for (const std::string& text : values.given.all("container")) add("container", text, {true, 0});
  return rules;
}

copy::Removal removal(Values& values) {
  if (!values.given.has("delete")) return copy::Removal::kNothing;
  if (values.choice("delete") == 1) return copy::Removal::kAll;
  if (!values.given.has("record") && !values.given.flag("follow")) {
    values.wrong(
        "--delete copied needs --record FILE, which lists the nodes that earlier runs copied");
  }
  return copy::Removal::kCopied;
}

void check_tls(Option authorities, Option certificate, const tls::CertificateFiles& files,
               Values& values) {
  if (files.ca.empty() && !files.certificate.empty()) {
    values.wrong(
        formatted("{} requires TLS: add {} FILE", spelled(certificate), spelled(authorities)));
  }
}

}  // namespace

CopyTreeCommand copy_tree_command(Values& values) {
  CopyTreeCommand& command = values.fields.copy;
  copy::Options& copy = command.copy;
  require_servers("from", copy.from.servers, values);
  require_servers("to", copy.to.servers, values);
  copy.from.silence = copy.to.silence = values.timeout();
  check_subtree(copy.top, values);
  copy.kinds = kinds(values);
  copy.removal = removal(values);
  if (copy.dry_run && copy.follow) values.wrong("--dry-run cannot be combined with --follow");
  command.to_tls.ca = values.fields.token.authorities;
  check_tls("from_tls_ca", "from_tls_cert", command.from_tls, values);
  check_tls("tls_ca", "to_tls_cert", command.to_tls, values);
  // TICKETD_TLS_CA may be meant for other commands, so the variable alone does not turn on TLS.
  const bool is_typed = values.given.origin("tls_ca").source == Origin::Source::kCommandLine;
  if (!is_typed && command.to_tls.certificate.empty()) command.to_tls = {};
  command.json = values.is_json();
  return command;
}

}  // namespace ticketd::cli
