# Sanitizers need what clustd's unit forbids.
find_package(Python3 COMPONENTS Interpreter)
if(Python3_FOUND AND NOT CLUSTD_SANITIZER)
    # All variants together keep two CPUs busy for minutes, so .dev/release-steps runs them. These four differ the most.
    add_test(NAME tst_services COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_services.py --program ${system_test_program}
        --jobs 1 --service nginx-vip --service postfix-all --service unbound-all --service redis-replicated)
    set_tests_properties(tst_services PROPERTIES LABELS "integration;checklist" TIMEOUT 1200 SKIP_RETURN_CODE 77 COST 600)
endif()
