add_test(NAME tst_lint COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tst_lint.py)
set_tests_properties(tst_lint PROPERTIES LABELS integration TIMEOUT 300 SKIP_RETURN_CODE 77)
foreach(name tst_build_scripts tst_coverage tst_dev_script tst_release_check)
    add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py)
    set_tests_properties(${name} PROPERTIES LABELS unit TIMEOUT 300)
endforeach()
clustd_everyday(TESTS tst_build_scripts tst_dev_script) # The other scripts serve only a release.
