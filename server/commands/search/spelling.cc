// FT.SPELLCHECK. Among several shards, each gives the words that its index lacks, with the near
// ones that it has. Only the asked leader searches the dictionaries.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/commands/search/access.h"
#include "server/commands/search/handlers.h"
#include "server/commands/search/query_job.h"
#include "server/engine/node.h"
#include "server/engine/search/index_upkeep.h"
#include "storage/search/spell_check.h"

namespace kvorum::server {
namespace {

using search::UnknownWord;
using search::Value;

// A part has a row for each unknown word, with nothing after the word. Those of its near words
// follow it.
struct SpellingSlots {
  static constexpr search::aggregate::Slot kWord = 0, kDocuments = 1, kIsCorrection = 2, kSize = 3;
};

class SpellingPartJob final : public QueryJob {
 public:
  SpellingPartJob(CommandContext& context, search::Index& index,
                  const search::SpellingRequest& request)
      : QueryJob(context, index, request.unknown.timeout_ms),
        documents_(index.shown_size()),
        words_(find_near_words(request, index, budget_, basis().expansions)) {}

 private:
  bool make_rows() override {
    for (; sent_words_ < words_.size(); ++sent_words_, has_sent_word_ = false) {
      auto& [word, near] = words_[sent_words_];
      if (budget_.must_pause()) return false;
      if (!std::exchange(has_sent_word_, true)) send_row({Value::of_text(word), {}, {}});
      for (; !near.empty(); near.erase(near.begin())) {
        if (budget_.must_pause()) return false;
        const auto& [text, figures] = *near.begin();
        send_row({Value::of_text(text), Value::of_number(static_cast<double>(figures.documents)),
                  Value::of_number(figures.is_correction ? 1 : 0)});
      }
    }
    return true;
  }
  uint64_t total() const override { return documents_; }

  const uint64_t documents_;
  std::vector<UnknownWord> words_;
  size_t sent_words_ = 0;
  bool has_sent_word_ = false;
};

class SpellingJob final : public QueryJob {
 public:
  SpellingJob(CommandContext& context, search::Index& index, search::SpellingRequest request)
      : QueryJob(context, index, request.unknown.timeout_ms),
        request_(std::move(request)),
        check_(request_, all_dictionaries(context), context.keys.keyspace().hash_seed(), budget_),
        is_merging_(role_ == SearchRole::kMerge) {
    if (is_merging_) {
      pipeline_.add(make_merger(parts(), {SpellingSlots::kSize}, pipeline_.run()));
      return;
    }
    for (const UnknownWord& word : find_near_words(request_, index, budget_, basis().expansions))
      check_.add(word, index.shown_size());
  }

  bool release() override { return QueryJob::release() || check_.release(); }

 private:
  using Corrections = std::span<const search::SpellCheck::Correction>;
  struct MergedWord : UnknownWord {
    size_t lacking_parts = 0;
  };

  bool make_rows() override;
  // Merges a row of a part.
  void write_row() override;
  void write_corrections(std::string_view word, Corrections corrections);
  void reply(CommandContext& context) override;

  const search::SpellingRequest request_;
  search::SpellCheck check_;
  bool is_merging_;
  std::vector<MergedWord> merged_;  // in the order of the query, as far as all parts have them
  size_t current_ = 0;              // among those
};

bool SpellingJob::make_rows() {
  if (is_merging_ && !QueryJob::make_rows()) return false;
  is_merging_ = false;
  for (const MergedWord& word : std::exchange(merged_, {})) {
    if (word.lacking_parts == parts().parts()) check_.add(word, parts().total());
  }
  return check_.proceed(
      [this](std::string_view word, Corrections all) { write_corrections(word, all); });
}

void SpellingJob::write_row() {
  const search::aggregate::Row& row = pipeline_.row();
  std::string word = text_of(row[SpellingSlots::kWord]);
  budget_.may_allocate(128 + word.size());
  if (row[SpellingSlots::kDocuments].is_missing() || merged_.empty()) {
    budget_.spend(merged_.size());
    current_ =
        static_cast<size_t>(std::ranges::find(merged_, word, &MergedWord::word) - merged_.begin());
    if (current_ == merged_.size()) merged_.push_back({{std::move(word)}});
    ++merged_[current_].lacking_parts;
    return;
  }
  UnknownWord::Near& near = merged_[current_].near[std::move(word)];
  near.documents += static_cast<uint64_t>(number_in(row[SpellingSlots::kDocuments]).value_or(0));
  near.is_correction |= number_in(row[SpellingSlots::kIsCorrection]) == 1.0;
}

void SpellingJob::write_corrections(std::string_view word, Corrections corrections) {
  resp::ReplyWriter reply = row_writer();
  const bool in_maps = reply.protocol() == resp::Protocol::kResp3;
  if (!in_maps) {
    reply.array(3);
    reply.simple_string("TERM");
  }
  reply.bulk(word);
  reply.array(corrections.size());
  for (const auto& [correction, score] : corrections) {
    reply.map(1);
    in_maps ? reply.bulk(correction) : reply.real(score);
    in_maps ? reply.real(score) : reply.bulk(correction);
  }
  row_written(1);
}

void SpellingJob::reply(CommandContext& context) {
  if (context.reply.protocol() == resp::Protocol::kResp3) {
    context.reply.map(1);
    context.reply.simple_string("results");
    context.reply.map(row_count());
  } else {
    context.reply.array(row_count());
  }
  reply_bare_rows(context);
}

}  // namespace

// FT.SPELLCHECK index query [DISTANCE edits] [TERMS INCLUDE | EXCLUDE dictionary ...] [option ...]
void ft_spellcheck_command(CommandContext& context) {
  if (QueryJob::continues_part(context)) return;
  search::NamedIndex* const named = open_for_query(context);
  if (named == nullptr || !leave_out_expired(context, *named)) return;
  search::Index& index = *named->index;
  auto request =
      search::parse_spelling(context.arguments.subspan(2), index, defaults_for(context, *named));
  if (!request.ok()) return context.reply.error(base::view(request.status().message()));
  for (const auto* names : {&request->included, &request->excluded}) {
    for (const std::string& name : *names) {
      if (!check_dictionary_rights(context, name, kReadsKey)) return;
    }
  }
  if (!check_parts(context)) return;
  LongSearches& searches = context.node.index_upkeep().long_searches();
  if (role_in_search(context) == SearchRole::kPart)
    return QueryJob::run(
        context, searches.share(std::make_unique<SpellingPartJob>(context, index, *request)));
  QueryJob::run(context,
                searches.share(std::make_unique<SpellingJob>(context, index, *std::move(request))));
}

}  // namespace kvorum::server
