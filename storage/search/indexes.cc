#include "storage/search/indexes.h"

#include <algorithm>
#include <array>
#include <span>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "storage/keyspace/indexes_key.h"

namespace kvorum::search {

using storage::Keyspace;
using storage::kIndexedDatabase;
using Stage = NamedIndex::Stage;

void Indexes::follow(Keyspace& keyspace, int64_t now_us) {
  const storage::Entry* const definitions = storage::find_index_definitions(keyspace);
  if (definitions == nullptr && backlog_ == nullptr) return;
  const uint64_t digest = definitions == nullptr ? 0 : keyspace.entry_digest(*definitions);
  const bool same_table = backlog_ != nullptr && keyspace.backlog(kIndexedDatabase) == &*backlog_;
  if (same_table && digest == definitions_digest_) return;
  if (!same_table || definitions == nullptr) {
    for (auto& [name, named] : all_) drop_index(named);
    all_.clear();
    if (backlog_ != nullptr) backlog_->close();
    const auto warn = [this](const storage::Entry& entry) {
      by_prefix_.for_each_index_of(entry.key(), [&](NamedIndex& named) {
        if (named.index != nullptr) named.index->value_changes(entry);
      });
    };
    backlog_ = definitions == nullptr ? nullptr : std::make_shared<storage::KeysToIndex>(warn);
    keyspace.set_backlog(kIndexedDatabase, backlog_);
  }
  aliases_.clear();
  if (definitions != nullptr) load_definitions(keyspace, now_us);
  definitions_digest_ = digest;
  rebuild_lookup_tables();
  report_bytes(keyspace);
}

void Indexes::load_definitions(const Keyspace& keyspace, int64_t now_us) {
  const storage::Elements stored =
      storage::find_index_definitions(keyspace)->elements(keyspace.hash_seed());
  for (auto each = all_.begin(); each != all_.end();) {
    const auto place = stored.find(each->first);
    const bool stays = !place.at_end() && (place.row().value == each->second.stored ||
                                           add_fields(each->second, place.row().value, now_us));
    if (!stays) drop_index(each->second);
    each = stays ? std::next(each) : all_.erase(each);
  }
  base::LongLoop loop;
  for (auto place = stored.begin(); !place.at_end(); place.next(), loop.step(16)) {
    const storage::Row row = place.row();
    if (const auto index = decode_alias(row.value)) {
      aliases_.emplace(row.name, *index);
      continue;
    }
    if (all_.contains(row.name)) continue;
    NamedIndex& named = all_[std::string(row.name)];
    named.name = row.name;
    named.stored = row.value;
    named.definition = decode_definition(row.name, row.value);
    named.stage = Stage::kGivenUp;
    begin_build(named, keyspace, now_us);
  }
}

void Indexes::begin_build(NamedIndex& named, const Keyspace& keyspace, int64_t now_us) {
  if (!named.definition.ok()) return;
  named.index = std::make_unique<Index>(*named.definition, keyspace.hash_seed());
  named.stage = Stage::kWaiting;
  named.begun_us = now_us;
  memory_.add(*named.index);
}

bool Indexes::add_fields(NamedIndex& named, std::string_view stored, int64_t now_us) {
  if (named.ready_fields == 0 || !only_adds_fields(named.name, named.stored, stored)) return false;
  named.stored = stored;
  named.definition->take_new_fields(*decode_definition(named.name, stored));
  const size_t before = named.index->memory_bytes();
  named.index->add_new_fields();
  std::ignore = memory_.resize(before, named.index->memory_bytes());
  named.stage = Stage::kReading;
  named.begun_us = now_us;
  return true;
}

void Indexes::drop_index(NamedIndex& named) {
  named.stage = Stage::kGivenUp;
  named.ready_fields = 0;
  if (named.index == nullptr) return;
  if (std::ranges::count(named.index->vector_columns(), linking_) != 0) linking_ = nullptr;
  memory_.drop(std::move(named.index));
}

void Indexes::rebuild_lookup_tables() {
  by_prefix_ = IndexesByPrefix();
  building_.clear();
  with_graphs_.clear();
  for (auto& [name, named] : all_) {
    if (named.index == nullptr) continue;
    if (named.is_building()) building_.push_back(&named);
    for (VectorColumn* column : named.index->vector_columns()) {
      if (column->store().field().has_graph) with_graphs_.emplace_back(&named, column);
    }
    by_prefix_.add(named, named.definition->prefixes);
  }
}

void Indexes::end_changes(Keyspace& keyspace) {
  memory_.end_changes();
  if (gave_up_) rebuild_lookup_tables();
  report_bytes(keyspace);
}

void Indexes::report_bytes(Keyspace& keyspace) const {
  keyspace.set_index_bytes(memory_.bytes());
  if (builds_count_up_to_ == 0 || building_.empty()) return;
  const size_t keys = keyspace.size(kIndexedDatabase);
  const double unwalked_per_walked = static_cast<double>(keys - std::min(keys, walked_keys_)) /
                                     static_cast<double>(std::max<size_t>(walked_keys_, 1));
  size_t promised = 0;
  for (const NamedIndex* named : building_) {
    const Index& index = *named->index;
    const double unlisted = named->stage == Stage::kListing
                                ? static_cast<double>(index.listed()) * unwalked_per_walked
                                : 0.0;
    promised += index.unread_bytes(static_cast<size_t>(unlisted));
  }
  const size_t room = builds_count_up_to_ - std::min(builds_count_up_to_, keyspace.kept_bytes());
  keyspace.set_index_bytes(memory_.bytes() + std::min(promised, room));
}

void Indexes::read_listed_key(NamedIndex& named, const Keyspace& keyspace) {
  if (named.index == nullptr || named.index->listed() == 0) return;
  change_index(named, [&](NamedIndex&, size_t room_bytes) {
    const std::string_view key = named.index->next_listed_key();
    return named.index->update(key, keyspace.find(kIndexedDatabase, key), maker_, room_bytes);
  });
}

void Indexes::change_index(NamedIndex& named, Change change) {
  if (named.index == nullptr) return;
  const size_t before = named.index->memory_bytes();
  const bool fits = change(named, memory_.room_bytes());
  if (memory_.resize(before, named.index->memory_bytes()) && fits) return;
  drop_index(named);
  gave_up_ = true;
}

void Indexes::change_indexes_of(std::string_view key, Change change) {
  by_prefix_.for_each_index_of(key, [&](NamedIndex& named) { change_index(named, change); });
}

void Indexes::refresh_some(Keyspace& keyspace) {
  std::array<std::string_view, Keyspace::kMaxPrefetched> buffer;
  const std::span<std::string_view> keys(buffer.data(), std::min(buffer.size(), backlog()));
  if (keys.empty()) return;
  for (std::string_view& key : keys) key = backlog_->take();
  keyspace.prefetch(kIndexedDatabase, keys);
  memory_.begin_changes(keyspace);
  for (const std::string_view key : keys) {
    change_indexes_of(key, [&](NamedIndex& named, size_t room_bytes) {
      return named.index->update(key, keyspace.find(kIndexedDatabase, key), maker_, room_bytes);
    });
  }
  backlog_->compact();
  end_changes(keyspace);
}

void Indexes::override_until_refresh(std::string_view key, const storage::Entry* entry) {
  change_indexes_of(
      key, [&](NamedIndex& named, size_t) { return named.index->update(key, entry, maker_); });
  backlog_->add(key);
}

// Keys that change during the build come through the backlog, whether they are listed or not.
void Indexes::build_some(Keyspace& keyspace) {
  const auto is_in = [](Stage stage) {
    return [stage](const NamedIndex* named) { return named->stage == stage; };
  };
  memory_.begin_changes(keyspace);
  if (!std::ranges::all_of(building_, is_in(Stage::kReading))) {
    // One walk serves all indexes that are waiting when it begins.
    if (std::ranges::none_of(building_, is_in(Stage::kListing))) cursor_ = walked_keys_ = 0;
    for (NamedIndex* named : building_) {
      if (cursor_ == 0 && named->stage == Stage::kWaiting) named->stage = Stage::kListing;
    }
    list_some(keyspace);
    for (NamedIndex* named : building_) {
      // A sample, from which report_bytes() estimates the rest.
      if (cursor_ != 0 && named->stage == Stage::kListing) read_listed_key(*named, keyspace);
      if (cursor_ == 0 && named->stage == Stage::kListing) named->stage = Stage::kReading;
    }
  } else {
    // The shortest job first, so that a small index does not wait for a large one.
    constexpr int kKeys = 4;
    const auto listed = [](const NamedIndex* named) { return named->index->listed(); };
    NamedIndex& next = **std::ranges::min_element(building_, {}, listed);
    for (int i = 0; i < kKeys; ++i) read_listed_key(next, keyspace);
  }
  std::erase_if(building_, [](NamedIndex* named) {
    if (named->stage == Stage::kReading && named->index->listed() == 0) {
      named->stage = Stage::kReady;
      named->ready_fields = named->definition->fields.size();
    }
    return !named->is_building();
  });
  end_changes(keyspace);
}

void Indexes::list_some(const Keyspace& keyspace) {
  constexpr size_t kKeys = 128;
  cursor_ = keyspace.scan(kIndexedDatabase, cursor_, kKeys, [&](const storage::Entry& entry) {
    ++walked_keys_;
    change_indexes_of(entry.key(), [&](NamedIndex& named, size_t) {
      if (named.stage == Stage::kListing) named.index->list(entry);
      return true;
    });
  });
}

// The columns take turns. A graph is begun once its index is ready, when its size is known.
LinkJob Indexes::next_link_job(Keyspace& keyspace) {
  if (VectorColumn* const column = std::exchange(linking_, nullptr)) {
    const size_t before = column->memory_bytes();
    column->end_job();
    std::ignore = memory_.resize(before, column->memory_bytes());
  }
  if (with_graphs_.empty()) return nullptr;
  LinkJob job;
  memory_.begin_changes(keyspace);
  for (size_t tried = 0; tried < with_graphs_.size() && job == nullptr; ++tried) {
    const auto& each = with_graphs_[++next_with_graph_ % with_graphs_.size()];
    if (each.first->stage != Stage::kReady) continue;
    change_index(*each.first, [&](NamedIndex&, size_t) {
      job = each.second->begin_job(memory_.spare_bytes());
      if (job != nullptr) linking_ = each.second;
      return true;
    });
    if (each.first->index == nullptr) job = nullptr;  // the graph does not fit
  }
  end_changes(keyspace);
  return job;
}

bool Indexes::has_given_up() const {
  return std::ranges::any_of(all_, [](const auto& each) {
    return each.second.stage == Stage::kGivenUp && each.second.definition.ok();
  });
}

void Indexes::restart_given_up_builds(const Keyspace& keyspace, int64_t now_us) {
  for (auto& [name, named] : all_) {
    if (named.stage == Stage::kGivenUp) begin_build(named, keyspace, now_us);
  }
  rebuild_lookup_tables();
}

bool Indexes::relocate_some(storage::Relocation& relocation) {
  auto each = all_.lower_bound(relocated_name_);
  if (each != all_.end()) {
    Index* const index = each->second.index.get();
    relocation_cursor_ = index == nullptr ? 0 : index->relocate(relocation_cursor_, relocation);
    if (relocation_cursor_ == 0) ++each;
  }
  relocated_name_ = each == all_.end() ? std::string() : each->first;
  return each != all_.end();
}

NamedIndex* Indexes::find(std::string_view name) {
  const auto alias = aliases_.find(name);
  const auto found = all_.find(alias == aliases_.end() ? name : alias->second);
  return found == all_.end() ? nullptr : &found->second;
}

}  // namespace kvorum::search
