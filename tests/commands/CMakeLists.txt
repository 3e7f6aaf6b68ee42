# Random administrator commands and faults on hosts with systemd and PostgreSQL. `./dev chaos --commands --minutes M` runs longer.
add_test(NAME tst_commands_judge COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_judge.py)
set_tests_properties(tst_commands_judge PROPERTIES LABELS unit TIMEOUT 60)
clustd_everyday(TESTS tst_commands_judge)

# Sanitizers need what clustd's unit forbids.
if(NOT CLUSTD_SANITIZER)
    add_test(NAME chaos_commands COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/chaos --program $<TARGET_FILE:clustd> --seed 1 --minutes 2)
    set_tests_properties(chaos_commands PROPERTIES LABELS chaos TIMEOUT 900 PROCESSORS 2 COST 1500 SKIP_RETURN_CODE 77)
endif()
