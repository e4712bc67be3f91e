// KVORUM_FLATTEN inlines all that a function calls, as far as its batch of files defines it.
#pragma once

// Empty with LTO, where flattening reaches across libraries and makes the link take many GB. The
// inner loops of storage/ call little, so they use gnu::flatten directly.
#ifdef KVORUM_LTO
#define KVORUM_FLATTEN
#else
#define KVORUM_FLATTEN __attribute__((flatten))
#endif
