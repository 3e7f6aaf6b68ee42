# The default timing leaves no room for a sanitizer.
if(NOT CLUSTD_SANITIZER)
    foreach(name tst_clients_drained tst_clients_reset tst_clients_woken tst_clients_spared tst_clients_kept tst_drain_connections
        tst_drain_hazards)
        add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py --program ${system_test_program})
        set_tests_properties(${name} PROPERTIES LABELS integration TIMEOUT 300 SKIP_RETURN_CODE 77)
    endforeach()
endif()
