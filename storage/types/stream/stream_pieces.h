// Cuts a long stream into short changes. They build it up in an order that Redis accepts too, as
// replicas and CHANGES turn each one into commands. Belongs to the loop.
#pragma once

#include "storage/values/type_methods.h"

namespace kvorum::storage {

// As CompoundMethods::cut.
base::Steps cut_stream(const LargeValue& stream, PieceSink& out);

}  // namespace kvorum::storage
