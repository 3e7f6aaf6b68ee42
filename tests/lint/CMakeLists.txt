add_test(NAME tst_lint COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tst_lint.py)
set_tests_properties(tst_lint PROPERTIES LABELS integration TIMEOUT 300 SKIP_RETURN_CODE 77)
