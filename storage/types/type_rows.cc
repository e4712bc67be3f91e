#include "storage/types/type_rows.h"

namespace kvorum::storage {
namespace {

constexpr TypeRow collection_type(std::string_view name, std::string_view plural, char event_class,
                                  CollectionEvent event_of_adding) {
  return {.name = name,
          .plural = plural,
          .form = ValueForm::kCollection,
          .sharable = true,
          .event_class = event_class,
          .event_of_adding = event_of_adding};
}

constexpr TypeRow kStringType = {.name = "string",
                                 .plural = "strings",
                                 .sharable = true,
                                 .event_class = '$',
                                 .event_of_adding = CollectionEvent::kStringSet};
constexpr TypeRow kHashType = collection_type("hash", "hashes", 'h', CollectionEvent::kHashSet);
constexpr TypeRow kSetType = collection_type("set", "sets", 's', CollectionEvent::kSetAdd);
constexpr TypeRow kListType =
    collection_type("list", "lists", 'l', CollectionEvent::kListPushRight);
constexpr TypeRow kSortedSetType =
    collection_type("zset", "sorted sets", 'z', CollectionEvent::kSortedSetAdd);

}  // namespace

// With to_array(), a missing row does not compile.
constinit const std::array<const TypeRow*, kValueTypeCount> kTypeTable =
    std::to_array({&kStringType, &kHashType, &kSetType, &kListType, &kSortedSetType, &kStreamType,
                   &kDocumentType, &kFilterType, &kSuggestionsType});

}  // namespace kvorum::storage
