# The timing leaves no room for a sanitizer.
if(NOT CLUSTD_SANITIZER)
    foreach(name tst_turns_quorum tst_turns_etcd)
        add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py
            --program ${system_test_program} --service $<TARGET_FILE:stamp_service>)
        set_tests_properties(${name} PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77)
    endforeach()
endif()
