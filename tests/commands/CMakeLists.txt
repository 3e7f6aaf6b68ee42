# Random administrator commands and faults on hosts with systemd and PostgreSQL. `./dev chaos --commands --minutes M` runs longer.
add_test(NAME tst_commands_judge COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_judge.py)
set_tests_properties(tst_commands_judge PROPERTIES LABELS unit TIMEOUT 60)
clustd_everyday(TESTS tst_commands_judge)

# Sanitizers need what clustd's unit forbids.
if(NOT CLUSTD_SANITIZER)
    add_test(NAME chaos_commands COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/chaos --program ${system_test_program} --seed 1 --minutes 0.75)
    # One experiment: switchovers to both followers fail, and then the master loses power.
    add_test(NAME chaos_commands_status COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/chaos --program ${system_test_program}
        --seed 3 --driver unit --no-witness --theme status --disturbance failed_switchovers --minutes 0)
    # One round: the only replica is off and misses more than max_lag, and the primary boots last after a blackout.
    add_test(NAME chaos_commands_asynchronous
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/chaos --program ${system_test_program} --seed 7 --theme "lagging replica" --minutes 0)
    set_tests_properties(chaos_commands chaos_commands_status chaos_commands_asynchronous PROPERTIES LABELS chaos TIMEOUT 900 PROCESSORS 2 COST 1500 SKIP_RETURN_CODE 77)
    set_property(TEST chaos_commands APPEND PROPERTY LABELS checklist)
endif()
