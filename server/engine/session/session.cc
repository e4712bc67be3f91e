#include "server/engine/session/session.h"

namespace kvorum::server {

bool Session::must_drop_reply() {
  switch (reply_mode) {
    case ReplyMode::kOn:
      return false;
    case ReplyMode::kSkipNext:
      reply_mode = ReplyMode::kSkip;
      return false;
    case ReplyMode::kSkip:
      reply_mode = ReplyMode::kOn;
      return true;
    case ReplyMode::kOff:
      return true;
  }
  return false;
}

}  // namespace kvorum::server
