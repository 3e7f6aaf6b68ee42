# Chaos in network namespaces: real daemons, real faults. Here a bounded run; `./dev chaos --minutes M` for longer ones.
add_test(NAME tst_chaos_judge COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_judge.py)
set_tests_properties(tst_chaos_judge PROPERTIES LABELS unit TIMEOUT 60)
clustd_everyday(TESTS tst_chaos_judge)

# A sanitizer makes the daemons several times slower, so they get a longer failover_within and the host more slack.
set(chaos_options --seed 1570 --minutes 1 --machines 5)
if(CLUSTD_SANITIZER)
    list(APPEND chaos_options --failover-within 6000 --slack 3000 --min-faults 8)
endif()
add_test(NAME chaos COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/chaos --program ${system_test_program} --service $<TARGET_FILE:stamp_service>
    ${chaos_options})
set_tests_properties(chaos PROPERTIES LABELS "chaos;checklist" TIMEOUT 300 PROCESSORS 7 COST 2000 SKIP_RETURN_CODE 77) # First, beside the simulator and little else

add_test(NAME tst_slow_link_alarm COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tst_slow_link_alarm.py --program ${system_test_program} --service $<TARGET_FILE:stamp_service>)
set_tests_properties(tst_slow_link_alarm PROPERTIES LABELS chaos TIMEOUT 300 SKIP_RETURN_CODE 77)

# The default timing leaves no room for a sanitizer at this distance.
if(NOT CLUSTD_SANITIZER)
    add_test(NAME tst_distant_machines COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tst_distant_machines.py --program ${system_test_program}
        --service $<TARGET_FILE:stamp_service>)
    set_tests_properties(tst_distant_machines PROPERTIES LABELS integration TIMEOUT 300 PROCESSORS 2 SKIP_RETURN_CODE 77)
endif()
