#include "server/engine/access/login_change.h"

#include <string_view>
#include <utility>

#include "base/text.h"
#include "server/engine/access/cluster_password.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

namespace {

// No option, so a client that sends it gets an error from its own node.
constexpr std::string_view kPasswordHashName = "requirepass-hash";

}  // namespace

LoginChange read_login_change(resp::Arguments arguments) {
  LoginChange change;
  for (size_t i = 2; i + 1 < arguments.size(); i += 2) {
    const std::string name = base::lower(arguments[i]);
    const std::string_view value = arguments[i + 1];
    if (name == kOverlapOption) change.overlap_s = base::parse_integer<int64_t>(value);
    if (name == kPasswordOption) {
      change.sets_password = true;
      change.password = requirepass_of(value);
    } else if (name == kPasswordHashName && value == word_of_requirepass(password_of_hex(value))) {
      change.sets_password = change.by_hash = true;
      change.password = password_of_hex(value);
    }
  }
  return change;
}

void remove_secrets(std::vector<std::string>& config_set, bool hashes_password) {
  std::vector<std::string> sent = {"config", "set"};
  for (size_t i = 2; i + 1 < config_set.size(); i += 2) {
    const std::string name = base::lower(config_set[i]);
    const std::string& value = config_set[i + 1];
    const Option* option = OptionTable::find(name);
    if (name == kPasswordOption && hashes_password) {
      sent.emplace_back(kPasswordHashName);
      sent.push_back(word_of_requirepass(requirepass_of(value)));
    } else if (name == kPasswordOption || option == nullptr || !option->secret) {
      sent.insert(sent.end(), {config_set[i], value});
    }
  }
  config_set = std::move(sent);
}

}  // namespace kvorum::server
