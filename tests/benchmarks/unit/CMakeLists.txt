add_compile_options(-O0)
kvorum_test(load_test unit kvorum_load_parts)
