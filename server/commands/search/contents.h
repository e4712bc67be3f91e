// The fields that FT.SEARCH returns of each key. Belongs to the loop.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "resp/reply_writer.h"
#include "storage/search/highlight/highlighter.h"
#include "storage/search/match_stream.h"
#include "storage/search/query_budget.h"
#include "storage/search/request.h"

namespace kvorum::server {

class SearchContents {
 public:
  // Make it at the search's start. The request, the budget and the index's definition outlive it.
  SearchContents(const search::Request& request, const search::SearchBasis& basis);

  // A map of names and values.
  void reply(resp::ReplyWriter& reply, const search::Match& match);

 private:
  struct Column {
    std::string_view name;
    std::string_view in_hash;
    json::Path path;
    bool is_number = false, is_sortable = false;
    search::highlight::Treatment named = {};  // by the FIELDS of HIGHLIGHT and SUMMARIZE
  };

  void add_column(std::string_view source, std::string_view name);
  [[nodiscard]] search::highlight::Treatment named_for(std::string_view source,
                                                       std::string_view name) const;
  // REQUIRES: there is a highlighter.
  void reply_highlighted(resp::ReplyWriter& reply, std::string_view text,
                         const search::highlight::Treatment& named);
  // These return how many pairs they have written.
  size_t reply_of_hash(resp::ReplyWriter& reply, const search::IndexedValue& hash);
  size_t reply_of_document(resp::ReplyWriter& reply, std::string_view document,
                           const Column& column);

  const search::Definition& definition_;
  const search::Request& request_;
  search::QueryBudget& budget_;
  std::unique_ptr<search::highlight::Highlighter> highlighter_;  // null without its options
  std::vector<Column> columns_;
  std::vector<std::pair<size_t, std::string_view>> distances_;  // which, and under what name
  std::optional<std::string_view> name_of_key_;                 // if RETURN has __key
};

}  // namespace kvorum::server
