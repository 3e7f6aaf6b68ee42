# All views must show the same diagnosis; see README.md.
function(clustd_views_test name script)
    add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN})
    set_tests_properties(${name} PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77)
endfunction()

clustd_views_test(tst_alert_rules tst_alert_rules.py)
clustd_views_test(tst_cluster_identity tst_cluster_identity.py ${system_test_program})
if(CLUSTD_MONITOR)
    add_executable(show_views show_views.cpp)
    target_link_libraries(show_views PRIVATE clustd_http clustd_monitor_window)
    clustd_qt_target(show_views WITHOUT_MOC)
    set_target_properties(show_views PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
    clustd_views_test(tst_views_recorded tst_views.py --views $<TARGET_FILE:show_views>)
    clustd_views_test(tst_views_live tst_views.py --views $<TARGET_FILE:show_views> --program ${system_test_program}
        failed-over unready-follower check-fails-everywhere maintenance-master-lost)
endif()
