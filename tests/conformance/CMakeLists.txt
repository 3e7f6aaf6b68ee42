find_package(Python3 COMPONENTS Interpreter)
if(Python3_FOUND)
    add_test(NAME tst_conformance_matrix COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_conformance_matrix.py)
    set_tests_properties(tst_conformance_matrix PROPERTIES LABELS unit TIMEOUT 60)
    clustd_everyday(TESTS tst_conformance_matrix)
endif()
# Sanitizers need what clustd's unit forbids. The other adapters are in .dev/release-steps.
if(Python3_FOUND AND NOT CLUSTD_SANITIZER)
    foreach(adapter exec_run systemd vip webhook)
        add_test(NAME tst_conformance_${adapter} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_conformance.py
            --program ${system_test_program} ${adapter})
        set_tests_properties(tst_conformance_${adapter} PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77 COST 100)
    endforeach()
endif()
