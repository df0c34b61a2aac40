#include "http/routes/ticket_requests.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "tests/http/routes.h"

namespace ticketd::http {
namespace {

/// The parts of a request besides its method and target.
struct Sent {
  std::string body{};
  std::vector<std::string> keys{};
  bool json = false;
  bool form = true;
};

std::variant<ParsedRequest, Response> parse(Method method, const std::string& target,
                                            const Sent& sent = {}) {
  Request request;
  request.method = method;
  request.set_target(target);
  request.host = "h";
  if (sent.json) request.accept.add("application/json");
  request.form = sent.form;
  request.idempotency_keys = sent.keys.size();
  request.idempotency_key = sent.keys.empty() ? std::string_view() : sent.keys.back();
  request.body = sent.body;
  const auto found = find_route(all_routes(), request);
  REQUIRE(std::holds_alternative<const Route*>(found));
  const Route& route = *std::get<const Route*>(found);
  Parameters given(request, *ticket_route(route)->signature);
  return ticket_route(route)->parse(request, key_segment(route, request.path()), given);
}

std::string shape_name(Shape shape) {
  static constexpr const char* kNames[] = {"number", "range",  "json",    "removed",
                                           "last",   "object", "strings", "page"};
  return kNames[static_cast<int>(shape)];
}

std::string describe(const ticket::Request& request) {
  static constexpr const char* kKinds[] = {"", "take", "advance", "remove"};
  return std::string(kKinds[static_cast<int>(request.kind)]) + " '" + request.sequence + "' " +
         std::to_string(request.value) + (request.key.empty() ? "" : " key=" + request.key);
}

std::string describe(const ticket::Query& query) {
  if (const auto* listing = std::get_if<ticket::Listing>(&query)) {
    return "list '" + listing->prefix + "' '" + listing->after + "' " +
           std::to_string(listing->limit);
  }
  std::string result = "look up";
  for (const std::string& name : std::get<ticket::Lookup>(query).sequences) {
    result += " '" + name + "'";
  }
  return result;
}

/// Describes the parsed request, as "take 'a' 1 as number" or "look up 'a' 'b' as object stale". If
/// it was refused, returns the status and the body.
std::string parsed(Method method, const std::string& target, const Sent& sent = {}) {
  const auto result = parse(method, target, sent);
  if (const auto* response = std::get_if<Response>(&result)) {
    return std::to_string(static_cast<int>(response->status)) + " " + response->body;
  }
  const ParsedRequest& asked = std::get<ParsedRequest>(result);
  const std::string what = std::holds_alternative<ticket::Request>(asked.what)
                               ? describe(std::get<ticket::Request>(asked.what))
                               : describe(std::get<ticket::Read>(asked.what).query);
  const auto* read = std::get_if<ticket::Read>(&asked.what);
  const bool is_stale = read != nullptr && read->stale;
  return what + " as " + shape_name(asked.shape) + (is_stale ? " stale" : "");
}

/// Checks that the request is refused with 400, and a line that contains `word`.
void check_bad(Method method, const std::string& target, const std::string& word,
               const Sent& sent = {}) {
  const std::string answer = parsed(method, target, sent);
  CAPTURE(target);
  CAPTURE(answer);
  CHECK(answer.starts_with("400 "));
  CHECK(answer.contains(word));
  CHECK(answer.find('\n') == answer.size() - 1);
}

constexpr Method kGet = Method::kGet;
constexpr Method kPost = Method::kPost;
constexpr Method kPut = Method::kPut;
constexpr Method kDelete = Method::kDelete;

TEST_CASE("a ticket is taken from the unnamed or from a named sequence") {
  CHECK(parsed(kPost, "/") == "take '' 1 as number");
  CHECK(parsed(kPost, "/?&") == "take '' 1 as number");
  CHECK(parsed(kPost, "/seq/a+b%2Fc%20") == "take 'a+b/c ' 1 as number");
  CHECK(parsed(kPost, "/seq/a", {.json = true}) == "take 'a' 1 as json");
  CHECK(parsed(kPost, "/seq/%00") == std::string("take '\0' 1 as number", 20));
}

TEST_CASE("the answer is a range if, and only if, a count is given") {
  CHECK(parsed(kPost, "/?count=1") == "take '' 1 as range");
  CHECK(parsed(kPost, "/seq/a?count=1000000") == "take 'a' 1000000 as range");
  CHECK(parsed(kPost, "/?&c%6Funt=%35&") == "take '' 5 as range");
  CHECK(parsed(kPost, "/?count=5", {.json = true}) == "take '' 5 as json");
  for (const char* count : {"", "=", "=0", "=1000001", "=-1", "=+1", "=1.5", "=abc", "=%ff", "=%",
                            "=99999999999999999999", "=1&count=1", "=1&%63ount=2"}) {
    check_bad(kPost, std::string("/?count") + count, "count");
  }
}

TEST_CASE("every request for sequences is refused if its query has an unknown name") {
  for (const TicketRoute& route : kTicketRoutes) {
    const std::string path(route.path == "/seq/{key}" ? "/seq/a" : route.path);
    for (const char* query : {"?higest=500", "?higest", "?&h%69gest=%zz"}) {
      check_bad(route.method, path + query, "unknown parameter 'higest'",
                {.body = route.method == kPut ? "7" : ""});
    }
  }
  check_bad(Method::kHead, "/seq/a?t=1", "unknown parameter 't'");
  check_bad(kPost, "/seq/", "unknown parameter 'keys'", {.body = "key=a&keys=b"});
  CHECK(parsed(kPost, "/seq/a?count=2&higest=500") ==
        "400 unknown parameter 'higest': this request takes count, highest. "
        "Correct or remove it\n");
}

/// Returns a multipart form in which each of the fields has the value 10.
std::string multipart(const std::vector<std::string>& fields) {
  std::string body;
  for (const std::string& field : fields) {
    body += "--b\r\nContent-Disposition: form-data; name=\"" + field + "\"\r\n\r\n10\r\n";
  }
  return body + "--b--\r\n";
}

TEST_CASE("a body with a count is refused, whatever the query has") {
  for (const std::string& body : std::vector<std::string>{
           "count=10", "count=10\n", "item=7&count=10", R"({"count":10})",
           "{\n  \"count\": \"10\"\n}", R"({"item":7,"count":10})", "'{count:10}'",
           multipart({"count"}), multipart({"item", "count"})}) {
    CAPTURE(body);
    for (const char* target : {"/", "/seq/a"}) {
      check_bad(kPost, target, "add ?count=VALUE", {.body = body});
    }
    check_bad(kPost, "/seq/a?count=10", "remove that field", {.body = body});
  }
}

TEST_CASE("any other body of a request for numbers is ignored") {
  for (const std::string& body : std::vector<std::string>{
           "discount=10", "item=count", "key=a&limit=1", "order[count]=1", "10", "--", "\xff%{",
           "item,count\n7,10", R"({"count":null})", R"({"text":"a,count=1"})",
           R"({"order":{"count":10}})", R"([{"count":10}])", R"({"id":99999999999999999999})",
           multipart({"item"})}) {
    CAPTURE(body);
    CHECK(parsed(kPost, "/seq/a", {.body = body}) == "take 'a' 1 as number");
  }
}

TEST_CASE("a sequence name in a URL must be 1 to 255 bytes long after decoding") {
  const std::string longest(255, 'k');
  CHECK(parsed(kPost, "/seq/" + longest) == "take '" + longest + "' 1 as number");
  std::string encoded;
  for (int i = 0; i < 255; ++i) encoded += "%6b";
  CHECK(parsed(kPost, "/seq/" + encoded) == "take '" + longest + "' 1 as number");
  for (const Method method : {kPost, kGet, kPut, kDelete, Method::kHead}) {
    check_bad(method, "/seq/" + longest + "k", "256 bytes", {.body = "1"});
    check_bad(method, "/seq/%ff", "not UTF-8", {.body = "1"});
    check_bad(method, "/seq/a%2", "hexadecimal", {.body = "1"});
  }
  check_bad(kGet, "/seq/?key=" + longest + "k", "256 bytes");
}

TEST_CASE("the Idempotency-Key header is validated for POST and PUT, and refused for DELETE") {
  const std::string longest(64, '!');
  CHECK(parsed(kPost, "/", {.keys = {longest}}) == "take '' 1 key=" + longest + " as number");
  CHECK(parsed(kPut, "/seq/a", {.body = "5", .keys = {"k"}}) == "advance 'a' 5 key=k as number");
  check_bad(kDelete, "/seq/a", "remove the header", {.keys = {"k"}});
  for (const std::vector<std::string>& keys :
       {std::vector<std::string>{""}, {longest + "!"}, {"a b"}, {"\xc3\xa4"}, {"a", "a"}}) {
    check_bad(kPost, "/", "Idempotency-Key", {.keys = keys});
    check_bad(kPost, "/seq/a", "Idempotency-Key", {.keys = keys});
    check_bad(kPut, "/", "Idempotency-Key", {.body = "5", .keys = keys});
    CHECK(parsed(kGet, "/seq/a", {.keys = keys}) == "look up 'a' as last");
    CHECK(parsed(kPost, "/seq/?key=a", {.keys = keys}) == "look up 'a' as object");
  }
}

TEST_CASE("quotes around an idempotency key are removed") {
  const auto key = [](const std::string& sent) {
    const auto result = parse(kPost, "/", {.keys = {sent}});
    const auto* asked = std::get_if<ParsedRequest>(&result);
    return asked == nullptr ? "refused" : std::get<ticket::Request>(asked->what).key;
  };
  const std::string longest(64, 'k');
  CHECK(key(R"("x")") == "x");
  CHECK(key("x") == "x");
  CHECK(key('"' + longest + '"') == longest);
  CHECK(key(R"("a\\b\"c")") == R"(a\b"c)");
  std::string escaped;
  for (int i = 0; i < 64; ++i) escaped += R"(\")";
  CHECK(key('"' + escaped + '"') == std::string(64, '"'));
  for (const std::string refused : {R"("")", R"("a b")", "\"\xc3\xa4\""}) {
    CHECK(key(refused) == "refused");
  }
  CHECK(key('"' + longest + "k\"") == "refused");
  // These keys are not valid quoted strings, so the quotes are part of the key.
  for (const std::string bare :
       {R"(")", R"("x)", R"(x")", R"("x"y")", R"("x\")", R"("x\y")", R"(a\b)"}) {
    CHECK(key(bare) == bare);
  }
}

TEST_CASE("PUT moves a sequence to the number in the body") {
  CHECK(parsed(kPut, "/", {.body = "0"}) == "advance '' 0 as number");
  CHECK(parsed(kPut, "/seq/a", {.body = " \t\r\n18446744073709551615\v\f\n"}) ==
        "advance 'a' 18446744073709551615 as number");
  CHECK(parsed(kPut, "/seq/a", {.body = "7", .json = true}) == "advance 'a' 7 as number");
  check_bad(kPut, "/", "empty");
  check_bad(kPut, "/", "empty", {.body = " \n"});
  check_bad(kPut, "/", "too large", {.body = "18446744073709551616"});
  for (const char* body : {"-1", "+1", "1 2", "1.0", "0x1", "a", "\"1\""}) {
    check_bad(kPut, "/seq/a", "not a number", {.body = body});
  }
  check_bad(kPut, "/", "not a number", {.body = std::string("1\0", 2)});
}

TEST_CASE("DELETE removes a sequence") {
  CHECK(parsed(kDelete, "/seq/a") == "remove 'a' 0 as removed");
}

TEST_CASE("reads of a sequence are linearizable by default") {
  CHECK(parsed(kGet, "/seq/a") == "look up 'a' as last");
  CHECK(parsed(Method::kHead, "/seq/a?consistency=linearizable") == "look up 'a' as last");
  CHECK(parsed(kGet, "/seq/a?consistency=stale") == "look up 'a' as last stale");
  for (const char* query : {"consistency", "consistency=", "consistency=Stale",
                            "consistency=stale&consistency=stale", "consistency=%f0"}) {
    check_bad(kGet, std::string("/seq/a?") + query, "consistency");
    check_bad(kGet, std::string("/seq/?key=a&") + query, "consistency");
    check_bad(kGet, std::string("/seq?") + query, "consistency");
  }
}

TEST_CASE("a lookup takes its sequence names from the query or a form, and drops duplicates") {
  CHECK(parsed(kGet, "/seq/?key=a&key=b") == "look up 'a' 'b' as object");
  CHECK(parsed(kGet, "/seq/?key=b&key=a&key=%62&") == "look up 'b' 'a' as object");
  CHECK(parsed(kGet, "/seq/?key=a+%2b") == "look up 'a +' as object");
  CHECK(parsed(kPost, "/seq/", {.body = "key=a&key=b&"}) == "look up 'a' 'b' as object");
  CHECK(parsed(kPost, "/seq/?key=c&consistency=stale", {.body = "key=a"}) ==
        "look up 'c' 'a' as object stale");
  CHECK(parsed(kPost, "/seq/", {.body = "key=\xc3\xa4&consistency=stale"}) ==
        "look up '\xc3\xa4' as object stale");
  CHECK(parsed(kGet, "/seq/?key=a", {.body = "key=b", .form = false}).starts_with("415 "));
  CHECK(parsed(kPost, "/seq/?key=a", {.form = false}) == "look up 'a' as object");
  CHECK(parsed(kGet, "/seq/?key=a&numbers=number") == "look up 'a' as object");
  CHECK(parsed(kGet, "/seq/?numbers=string&key=a") == "look up 'a' as strings");
  CHECK(parsed(kPost, "/seq/", {.body = "key=a&numbers=string"}) == "look up 'a' as strings");
  for (const char* numbers : {"", "=", "=text", "=string&numbers=string"}) {
    check_bad(kGet, std::string("/seq/?key=a&numbers") + numbers, "numbers");
  }
}

TEST_CASE("a lookup without keys, or with malformed ones, is refused") {
  for (const char* target : {"/seq/", "/seq/?", "/seq/?&"}) {
    CHECK(parsed(kGet, target) == "400 Cannot query an empty list of sequences");
    CHECK(parsed(kPost, target) == "400 Cannot query an empty list of sequences");
  }
  check_bad(kGet, "/seq/?Key=a", "write key exactly so");
  check_bad(kGet, "/seq/?key=", "empty");
  check_bad(kGet, "/seq/?key=a&key", "empty");
  check_bad(kGet, "/seq/?key=a&key=%zz", "hexadecimal");
  check_bad(kPost, "/seq/", "not UTF-8", {.body = "key=\xff"});
  std::string many;
  for (int i = 0; i < 300; ++i) {
    many += "&key=" + std::to_string(1000 + i) + std::string(251, 'x');
  }
  check_bad(kPost, "/seq/", "76500 bytes in total", {.body = many});
}

TEST_CASE("a lookup of too many keys is refused, even if they are short") {
  std::string form;
  for (std::size_t i = 0; i < ticket::kMaxLookupNames; ++i) {
    form += "&key=";
    for (const std::size_t digit : {i / 26 / 26, i / 26 % 26, i % 26}) {
      form += static_cast<char>('a' + digit);
    }
  }
  CHECK(parsed(kPost, "/seq/", {.body = form}).starts_with("look up "));
  check_bad(kPost, "/seq/?key=a", "too many keys: 16385", {.body = form});
}

TEST_CASE("a list request selects its page with query parameters") {
  CHECK(parsed(kGet, "/seq") == "list '' '' 100 as page");
  CHECK(parsed(kGet, "/seq?prefix=a+b&after=a%20b") == "list 'a b' 'a b' 100 as page");
  CHECK(parsed(kGet, "/seq?limit=1000&prefix=&after=&consistency=stale") ==
        "list '' '' 1000 as page stale");
  for (const char* limit : {"", "=", "=0", "=1001", "=x", "=1&limit=1"}) {
    check_bad(kGet, std::string("/seq?limit") + limit, "limit");
  }
  const auto check_name = [](const std::string& name) {
    check_bad(kGet, "/seq?" + name + "=%ff", name + " is not UTF-8");
    check_bad(kGet, "/seq?" + name + "=a&" + name + "=b", name + " is given more than once");
    check_bad(kGet, "/seq?" + name + "=" + std::string(256, 'a'), name + " is too long: 256 bytes");
  };
  check_name("prefix");
  check_name("after");
}

TEST_CASE("bytes_at_most() gives an upper bound for the memory that a request needs") {
  CHECK(bytes_at_most(ParsedRequest{}) == 0);
  CHECK(bytes_at_most(std::get<ParsedRequest>(parse(kPost, "/seq/abc", {.keys = {"de"}}))) == 5);
  // The estimate must cover the largest possible response.
  const std::size_t page = bytes_at_most(std::get<ParsedRequest>(parse(kGet, "/seq?limit=2")));
  CHECK(page >= 2 * (std::size_t{255} * 6 +
                     std::string(R"({"key":"","last":"18446744073709551615"},)").size()));
  const std::size_t object =
      bytes_at_most(std::get<ParsedRequest>(parse(kGet, "/seq/?key=%00&key=b")));
  CHECK(object >=
        std::string(R"({"\u0000":18446744073709551615,"b":18446744073709551615})").size());
}

}  // namespace
}  // namespace ticketd::http
