// How members are answered: alone or with their scores. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>

#include "server/engine/command/command.h"
#include "storage/values/row.h"

namespace kvorum::server {

enum class MemberForm : uint8_t {
  kAlone,
  kFlat,   // member, score, member, score
  kPairs,  // an array for each member and its score
};

// Redis' answer to WITHSCORES: pairs in RESP3.
inline MemberForm form_with_scores(const CommandContext& context) {
  return context.reply.protocol() == resp::Protocol::kResp3 ? MemberForm::kPairs
                                                            : MemberForm::kFlat;
}

// So many calls of reply_member() follow.
inline void begin_members(CommandContext& context, uint64_t count, MemberForm form) {
  context.reply.array(form == MemberForm::kFlat ? 2 * count : count);
}

inline void reply_member(CommandContext& context, const storage::Row& member, MemberForm form) {
  if (form == MemberForm::kPairs) context.reply.array(2);
  context.reply.bulk(member.name);
  if (form != MemberForm::kAlone) context.reply.real(member.score);
}

}  // namespace kvorum::server
