// FT.TAGVALS.
#include <memory>

#include "server/commands/search/access.h"
#include "server/commands/search/handlers.h"
#include "server/commands/search/query_job.h"
#include "server/engine/node.h"
#include "server/engine/search/index_upkeep.h"
#include "storage/search/term_listing.h"

namespace kvorum::server {
namespace {

class TagValuesJob final : public QueryJob {
 public:
  TagValuesJob(CommandContext& context, search::Index& index, const search::Field& field)
      : QueryJob(context, /*timeout_ms=*/0), listing_(index, index.tags(field), budget_) {}

  bool release() override { return listing_.release(); }

 private:
  bool proceed() override {
    return listing_.proceed([this](std::string_view tag) {
      row_writer().bulk(tag);
      row_written(1);
    });
  }
  void reply(CommandContext& context) override {
    context.reply.set(row_count());
    reply_bare_rows(context);
  }

  search::TermListing listing_;
};

}  // namespace

// FT.TAGVALS index field
void ft_tagvals_command(CommandContext& context) {
  search::NamedIndex* const named = open_for_query(context);
  if (named == nullptr) return;
  const search::Field* const field = named->definition->find(context.arguments[2]);
  if (field == nullptr) return context.reply.error("No such field");
  if (field->type != search::FieldType::kTag) return context.reply.error("Not a tag field");
  if (!leave_out_expired(context, *named)) return;
  QueryJob::run(context, context.node.index_upkeep().long_searches().share(
                             std::make_unique<TagValuesJob>(context, *named->index, *field)));
}

}  // namespace kvorum::server
