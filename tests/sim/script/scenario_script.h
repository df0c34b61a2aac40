// Parses scenario files, which consist of blocks of commands and their transcripts.
//
//   # 16 An entry of an earlier term is committed by counting
//   # What went wrong elsewhere, and what must happen.
//
//   cluster voters=3
//   elect 1
//   ----
//   2 votes for 1 in term 2
//
// A block consists of commands and # comments. If the commands printed anything, ---- and their
// transcript follow. An empty line ends the block. The comments before the first block are the
// header. `ticketd-sim --scenario-commands` lists the commands.
//
// Nothing fails unless a command says so, and no start waits for other members. Nodes are numbered
// 1, 2, 3, and nodes that join get the next numbers. A message that was held back is delivered when
// it is released, even if its link has been cut in the meantime. A `read` at a leader also sends
// each kind of read of the other services, and none may be served sooner.
//
// If one of the simulator's checks fails, or `expect`, `await` or `stops`, the scenario fails, even
// with --rewrite.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text/format.h"

namespace ticketd::sim {

/// An error in the scenario file. The message begins with the line number.
class ScriptError : public std::runtime_error {
 public:
  ScriptError(std::size_t line, const std::string& what)
      : std::runtime_error(formatted("line {}: {}", line, what)) {}
};

struct Block {
  /// Line number of the first command, from 1.
  std::size_t line = 0;
  std::vector<std::string> lines;
  std::string expected;  // ends with a newline unless it is empty
};

struct Script {
  std::vector<std::string> header;
  std::vector<Block> blocks;
};

/// Throws a ScriptError if the text is malformed.
Script parse_script(std::string_view text);
/// The inverse of parse_script().
std::string text_of(const Script& script);

/// The words of a command, and its NAME=VALUE options. Throws a ScriptError if an expected argument
/// is missing, or if an argument was never read.
class Arguments {
 public:
  /// Requires a line that is not empty and not a comment.
  Arguments(std::size_t line_number, std::string_view line);

  const std::string& command() const { return command_; }
  std::size_t line() const { return line_; }

  /// Returns the next word. Throws if there is none, and uses `what` to describe the missing word.
  std::string word(const char* what);
  bool has_word() const { return next_ < words_.size(); }
  /// If the next word is `word`, consumes it and returns true.
  bool takes(std::string_view word);
  bool next_is_one_of(const std::vector<std::string>& words) const;
  /// Consumes and returns all remaining words.
  std::vector<std::string> rest();

  bool has(const std::string& name) const { return options_.contains(name); }
  std::string option(const std::string& name);
  std::string option(const std::string& name, const std::string& otherwise);
  std::uint64_t number(const std::string& name, std::uint64_t otherwise);
  /// Returns all options, unparsed.
  std::vector<std::pair<std::string, std::string>> all_options();

  std::uint64_t as_number(std::string_view text) const;
  /// Parses "500ms", "2s" or "100us". Returns microseconds.
  std::uint64_t as_span(std::string_view text) const;
  [[noreturn]] void fail(const std::string& what) const;
  /// Throws a ScriptError if any argument was not read.
  void finish() const;

 private:
  std::size_t line_;
  std::string command_;
  std::vector<std::string> words_;
  std::size_t next_ = 0;
  std::map<std::string, std::string> options_;
  std::set<std::string> asked_;
};

/// Returns a line diff: "-" marks expected lines that are missing, "+" unexpected ones. Returns an
/// empty string if the texts are equal.
std::string difference(std::string_view expected, std::string_view actual);

std::vector<std::string> split(std::string_view text, char separator);

}  // namespace ticketd::sim
