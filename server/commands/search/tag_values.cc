// FT.TAGVALS.
#include <memory>
#include <optional>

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
      : QueryJob(context, index, /*timeout_ms=*/0) {
    if (role_ == SearchRole::kMerge) {
      pipeline_.add(make_merger(parts(), {.row_size = 1, .keys = {{0}}}, pipeline_.run()));
    } else {
      listing_.emplace(index, index.tags(field), budget_);
    }
  }

  bool release() override {
    return listing_.has_value() ? listing_->release() : QueryJob::release();
  }

 private:
  bool make_rows() override {
    if (!listing_.has_value()) return QueryJob::make_rows();
    return listing_->proceed([this](std::string_view tag) {
      role_ == SearchRole::kPart ? send_row({search::Value::of_text(tag)}) : write_tag(tag);
    });
  }
  void write_row() override {
    const search::Value& tag = pipeline_.row().front();
    if (std::is_neq(compare_values(tag, last_tag_))) write_tag(text_of(last_tag_ = tag));
  }
  void write_tag(std::string_view tag) {
    row_writer().bulk(tag);
    row_written(1);
  }
  void reply(CommandContext& context) override {
    context.reply.set(row_count());
    reply_bare_rows(context);
  }

  std::optional<search::TermListing> listing_;
  search::Value last_tag_;  // several shards may have it
};

}  // namespace

// FT.TAGVALS index field
void ft_tagvals_command(CommandContext& context) {
  if (QueryJob::continues_part(context)) return;
  search::NamedIndex* const named = open_for_query(context);
  if (named == nullptr) return;
  const search::Field* const field = named->definition->find(context.arguments[2]);
  if (field == nullptr) return context.reply.error("No such field");
  if (field->type != search::FieldType::kTag) return context.reply.error("Not a tag field");
  if (!check_parts(context) || !leave_out_expired(context, *named)) return;
  QueryJob::run(context, context.node.index_upkeep().long_searches().share(
                             std::make_unique<TagValuesJob>(context, *named->index, *field)));
}

}  // namespace kvorum::server
