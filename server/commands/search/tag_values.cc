// FT.TAGVALS.
#include "server/commands/long_reply.h"
#include "server/commands/search/access.h"
#include "server/commands/search/handlers.h"

namespace kvorum::server {

// FT.TAGVALS index field
void ft_tagvals_command(CommandContext& context) {
  search::NamedIndex* const named = open_for_query(context);
  if (named == nullptr) return;
  const search::Field* const field = named->definition->find(context.arguments[2]);
  if (field == nullptr) return context.reply.error("No such field");
  if (field->type != search::FieldType::kTag) return context.reply.error("Not a tag field");
  if (!leave_out_expired(context, *named)) return;
  const search::TermColumn& tags = named->index->tags(*field);
  context.reply.set(tags.term_count());
  LongReply room(context);
  tags.visit_from({}, [&](std::string_view tag, search::TermNumber) {
    context.reply.bulk(tag);
    return room.make_room();
  });
}

}  // namespace kvorum::server
