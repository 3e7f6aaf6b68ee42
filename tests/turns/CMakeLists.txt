# The timing leaves no room for a sanitizer.
if(NOT CLUSTD_SANITIZER)
    foreach(name tst_turns_quorum tst_turns_etcd)
        add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py
            --program ${system_test_program} --service $<TARGET_FILE:stamp_service>)
        set_tests_properties(${name} PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77)
    endforeach()
    foreach(story host_update/turns host_update/failures update_script/order update_script/releases)
        cmake_path(GET story PARENT_PATH script)
        cmake_path(GET story FILENAME part)
        add_test(NAME tst_${script}_${part} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tst_${script}.py --program ${system_test_program} --only ${part})
        set_tests_properties(tst_${script}_${part} PROPERTIES LABELS integration TIMEOUT 900 SKIP_RETURN_CODE 77 COST 500)
    endforeach()
endif()
