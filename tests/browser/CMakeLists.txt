# The page at /, in a real Chromium.
find_package(Python3 COMPONENTS Interpreter)
if(Python3_FOUND)
    add_test(NAME tst_page COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/tst_page.py ${system_test_program})
    set_tests_properties(tst_page PROPERTIES LABELS integration TIMEOUT 300 SKIP_RETURN_CODE 77)
endif()
