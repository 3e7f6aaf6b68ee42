clustd_test(NAME tst_guard_rules LABEL unit SOURCES tst_guard_rules.cpp LIBS clustd_guard)
clustd_test(NAME tst_fencer_rules LABEL unit SOURCES tst_fencer_rules.cpp LIBS clustd_guard)
clustd_test(NAME tst_addresses LABEL unit SOURCES tst_addresses.cpp LIBS clustd_guard)
clustd_test(NAME tst_kill_timer LABEL unit SOURCES tst_kill_timer.cpp LIBS clustd_guard)
clustd_test(NAME tst_guard_pipe LABEL unit SOURCES tst_guard_pipe.cpp LIBS clustd_guard)
clustd_test(NAME tst_plan_file LABEL unit SOURCES tst_plan_file.cpp LIBS clustd_guard)
clustd_test(NAME tst_fence_run LABEL unit SOURCES tst_fence_run.cpp LIBS clustd_guard)
clustd_test(NAME tst_last_resort LABEL unit SOURCES tst_last_resort.cpp LIBS clustd_guard)
clustd_test(NAME tst_watchdog LABEL unit SOURCES tst_watchdog.cpp LIBS clustd_guard)
clustd_test(NAME tst_process_scan LABEL unit SOURCES tst_process_scan.cpp LIBS clustd_guard)

# A runner to be guarded: std and POSIX only, as the guard demands of the process that it forks.
add_executable(guard_helper guard_helper.cpp)
set_target_properties(guard_helper PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
target_link_libraries(guard_helper PRIVATE clustd_guard clustd_warnings)

clustd_test(NAME tst_guard_process LABEL integration TIMEOUT 240 SOURCES tst_guard_process.cpp LIBS clustd_guard Qt6::Network DEPENDS guard_helper)
