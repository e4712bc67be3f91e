# A large batch takes about 2 GiB, so a machine or a container with little memory compiles on fewer
# cores.
cmake_host_system_information(RESULT memory_mib QUERY TOTAL_PHYSICAL_MEMORY)

# A container usually sees its own control group as the root. Version 2 has "max" for no limit, and
# version 1 a huge number.
if(NOT DEFINED cgroup_root) # the tests set it
  set(cgroup_root /sys/fs/cgroup)
endif()
file(GLOB limit_files ${cgroup_root}/memory.max ${cgroup_root}/memory/memory.limit_in_bytes)
foreach(limit_file IN LISTS limit_files)
  file(STRINGS ${limit_file} limit REGEX "^[0-9]+$")
  if(limit)
    math(EXPR limit_mib "${limit} / 1048576")
    if(limit_mib LESS memory_mib)
      set(memory_mib ${limit_mib})
    endif()
  endif()
endforeach()

# At least one. A machine that is sold with 4 GiB has a little less, and still gets two.
math(EXPR compilers "1 + (${memory_mib} - 1536) / 2048")
set_property(GLOBAL PROPERTY JOB_POOLS compilers=${compilers})
set(CMAKE_JOB_POOL_COMPILE compilers)
