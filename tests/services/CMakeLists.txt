# Sanitizers need what clustd's unit forbids.
find_package(Python3 COMPONENTS Interpreter)
if(Python3_FOUND AND NOT CLUSTD_SANITIZER)
    add_test(NAME tst_services COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_services.py --program ${system_test_program})
    # Four clusters at once keep two CPUs busy.
    set_tests_properties(tst_services PROPERTIES LABELS integration TIMEOUT 1200 SKIP_RETURN_CODE 77 COST 600 PROCESSORS 5)
endif()
