#include "server/import/stored_script_numbers.h"

#include <initializer_list>

#include "base/text.h"
#include "server/engine/keys/number_spelling.h"
#include "server/engine/options/options_key.h"
#include "storage/keyspace/system_string.h"

namespace kvorum::server {

std::string_view stored_script_numbers(const storage::Keyspace& keyspace, uint32_t version) {
  const std::string_view stored_options = storage::system_string(keyspace, kOptionsKey);
  for (const std::string_view line : base::split(stored_options, "\n")) {
    for (const std::string_view spelling : {kSeventeenDigits, kShortestNumbers}) {
      if (line == base::concat(kScriptNumbers, " ", spelling)) return spelling;
    }
  }
  return automatic_script_numbers(keyspace, version);
}

}  // namespace kvorum::server
