#include "server/engine/shown_text.h"

#include "absl/strings/escaping.h"
#include "base/text.h"

namespace kvorum::server {

std::string shown_text(std::string_view bytes) {
  constexpr size_t kMaxTextBytes = 300;
  std::string text;
  for (const char byte : bytes.substr(0, kMaxTextBytes)) {
    const bool control = static_cast<unsigned char>(byte) < ' ' || byte == '\x7f';
    text += control ? absl::CHexEscape({&byte, 1}) : std::string(1, byte);
  }
  if (bytes.size() > kMaxTextBytes) text += base::concat("... (", bytes.size(), " bytes)");
  return text;
}

}  // namespace kvorum::server
