#include "base/text.h"

namespace kvorum::base::internal {

std::string TextPart::join(std::initializer_list<TextPart> parts) {
  std::string text;
  for (const TextPart& part : parts) {
    switch (part.kind_) {
      case Kind::kText:
        text += std::string_view(part.data_, part.value_);
        break;
      case Kind::kSigned:
        text += std::to_string(static_cast<int64_t>(part.value_));
        break;
      case Kind::kUnsigned:
        text += std::to_string(part.value_);
        break;
    }
  }
  return text;
}

}  // namespace kvorum::base::internal
