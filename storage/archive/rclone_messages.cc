#include "storage/archive/rclone_messages.h"

#include <simdjson.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/text.h"

namespace kvorum::storage {
namespace {

constexpr std::string_view kNoAnswer = "the store does not answer";

// rclone exits with 1 for a refusal, an outage and a typing error alike, so only its text tells
// them apart. The first row that is found, in lower case, gives the reason.
constexpr std::pair<std::string_view, std::string_view> kRcloneReasons[] = {
    {"expiredtoken", "the credentials have expired"},
    {"token has expired", "the credentials have expired"},
    {"token expired", "the credentials have expired"},
    {"invalid_grant", "the credentials are refused"},
    {"read-only file system", "the store is read-only"},
    {"didn't find section in config", "the remote is not in rclone's configuration"},
    {"didn't find backend", "rclone does not know this kind of store"},
    {"nosuchbucket", "the bucket does not exist"},
    {"invalidaccesskeyid", "the credentials are refused"},
    {"signaturedoesnotmatch", "the credentials are refused"},
    {"unable to authenticate", "the credentials are refused"},
    {"requesttimetooskewed", "the clock is too far from the store's"},
    {"restore first", "the object is in cold storage, and must be restored there first"},
    {"accessdenied", "access is denied"},
    {"forbidden", "access is denied"},
    {"permission denied", "access is denied"},
    {"no space left", "there is no space left"},
    {"quota", "a quota is exceeded"},
    {"connection refused", "the connection is refused"},
    {"no such host", "the host name is unknown"},
    {"loadcustomcabundle", "this rclone cannot use AWS_CA_BUNDLE: set RCLONE_CA_CERT instead"},
    {"x509", "the store's certificate is not trusted"},
    {"i/o timeout", kNoAnswer},
    {"timeout awaiting", kNoAnswer},
    {"connection reset", kNoAnswer},
    {": eof", kNoAnswer},
};

// 0 if there is none.
uint64_t number_after(std::string_view text, std::string_view label) {
  uint64_t number = 0;
  if (const size_t at = text.find(label); at != text.npos)
    std::from_chars(text.data() + at + label.size(), text.data() + text.size(), number);
  return number;
}

// Such as SlowDown or KMS.DisabledException. A random key or token does not look like that.
bool is_error_code(std::string_view word) {
  constexpr size_t kLongestCode = 50;
  const auto capitals = std::ranges::count_if(word, absl::ascii_isupper);
  const auto small = std::ranges::count_if(word, absl::ascii_islower);
  return word.size() <= kLongestCode && capitals >= 2 && small >= 2 * capitals &&
         absl::ascii_isupper(word[0]) &&
         capitals + small + std::ranges::count(word, '.') == std::ssize(word);
}

// The last word of that form that has a space before it, and a colon and a space after it.
std::string_view find_error_code(std::string_view errors, std::string_view secrets) {
  std::string_view code;
  for (std::string_view word : base::split(errors, " ")) {
    if (!word.ends_with(':')) continue;
    word.remove_suffix(1);
    if (is_error_code(word) && word != "StatusCode" && word != "RequestID" &&
        secrets.find(word) == secrets.npos) {
      code = word;
    }
  }
  return code;
}

}  // namespace

RcloneFailure read_rclone_failure(std::string_view errors, std::string_view secrets) {
  const std::string text = base::lower(errors);
  RcloneFailure failure;
  for (const auto& [words, reason] : kRcloneReasons) {
    if (failure.reason.empty() && text.find(words) != text.npos) failure.reason = reason;
  }
  failure.is_outage = failure.reason == kNoAnswer;
  // As the two libraries for S3, and those for GCS and Azure, write it.
  for (const std::string_view label :
       {"status code: ", "statuscode: ", "googleapi: error ", "response ", "response status: "}) {
    const uint64_t status = number_after(text, label);
    if (status < 300 || status > 599) continue;
    const std::string_view code = find_error_code(errors, secrets);
    failure.reason += base::concat(failure.reason.empty() ? "" : ": ", "the store answers ", status,
                                   code.empty() ? "" : " ", code);
    failure.is_outage = status >= 500 || status == 429;
    break;
  }
  return failure;
}

std::optional<RcloneCounts> read_rclone_counts(std::string_view line) {
  simdjson::dom::parser parser;
  simdjson::dom::element stats;
  if (parser.parse(line.data(), line.size())["stats"].get(stats) != simdjson::SUCCESS)
    return std::nullopt;
  const auto count = [&stats](const char* name) -> uint64_t {
    uint64_t number = 0;
    return stats[name].get(number) == simdjson::SUCCESS ? number : 0;
  };
  return RcloneCounts{count("bytes"), count("checks") + count("deletes") + count("transfers")};
}

}  // namespace kvorum::storage
