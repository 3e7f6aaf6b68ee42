# What the build writes for readers and shells (resources/manual), and the docs.
find_package(Python3 COMPONENTS Interpreter)
if(Python3_FOUND)
    foreach(name tst_man_pages tst_completions)
        add_test(NAME ${name} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py ${CMAKE_BINARY_DIR}/share ${system_test_program})
        set_tests_properties(${name} PROPERTIES LABELS unit TIMEOUT 120 SKIP_RETURN_CODE 77)
    endforeach()
    add_test(NAME doc_tables COMMAND ${CMAKE_SOURCE_DIR}/.dev/doc-tables ${CMAKE_BINARY_DIR} --check)
    add_test(NAME doc_links COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_doc_links.py)
    add_test(NAME tst_layers COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_layers.py)
    add_test(NAME tst_changelog COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_changelog.py)
    set_tests_properties(doc_tables doc_links tst_changelog tst_layers PROPERTIES LABELS unit TIMEOUT 60)
    clustd_everyday(TESTS doc_tables doc_links tst_changelog tst_layers TARGETS manual)
    if(NOT CLUSTD_SANITIZER)
        add_test(NAME tst_documented_commands COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_documented_commands.py
            --program ${system_test_program} --service $<TARGET_FILE:stamp_service>)
        set_tests_properties(tst_documented_commands PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77 PROCESSORS 2 COST 500
            ENVIRONMENT CLUSTD_BUILD_DIR=${CMAKE_BINARY_DIR})
        add_test(NAME tst_tutorials COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_tutorials.py
            --program ${system_test_program} --service $<TARGET_FILE:stamp_service>)
        set_tests_properties(tst_tutorials PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77 COST 500)
    endif()
endif()
