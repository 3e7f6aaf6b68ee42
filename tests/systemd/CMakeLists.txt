# The unit under a real systemd in namespaces of its own. Sanitizers need what the unit forbids.
find_package(Python3 COMPONENTS Interpreter)
if(Python3_FOUND AND NOT CLUSTD_SANITIZER)
    foreach(name tst_systemd tst_systemd_driver tst_systemd_fence tst_systemd_gate tst_systemd_growing tst_systemd_init tst_systemd_instances tst_systemd_names tst_systemd_postgresql tst_systemd_suspension)
        add_test(NAME ${name} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py
            --program ${system_test_program} --service $<TARGET_FILE:stamp_service>)
        set_tests_properties(${name} PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77 COST 600)
    endforeach()
    add_test(NAME tst_systemd_membership COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_membership.py --program ${system_test_program})
    set_tests_properties(tst_systemd_membership PROPERTIES LABELS integration TIMEOUT 900 SKIP_RETURN_CODE 77 COST 600 PROCESSORS 2)
    add_test(NAME tst_systemd_rotation COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_rotation.py --program ${system_test_program})
    add_test(NAME tst_systemd_unlisted_voter COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_unlisted_voter.py --program ${system_test_program})
    set_tests_properties(tst_systemd_rotation tst_systemd_unlisted_voter PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77 PROCESSORS 2)
    add_test(NAME tst_systemd_checks COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_checks.py --program ${system_test_program})
    add_test(NAME tst_systemd_needs COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_needs.py --program ${system_test_program})
    add_test(NAME tst_systemd_preflight COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_preflight.py --program ${system_test_program})
    add_test(NAME tst_systemd_sync COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_sync.py --program ${system_test_program})
    set_tests_properties(tst_systemd_sync tst_systemd_checks tst_systemd_needs tst_systemd_preflight PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77)
    add_test(NAME tst_systemd_takeover COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_takeover.py --program ${system_test_program})
    add_test(NAME tst_systemd_database_access COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_database_access.py --program ${system_test_program})
    add_test(NAME tst_systemd_nat COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_nat.py --program ${system_test_program})
    set_tests_properties(tst_systemd_nat tst_systemd_takeover tst_systemd_database_access PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77)
    add_test(NAME tst_systemd_mounts COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_mounts.py --program ${system_test_program})
    set_tests_properties(tst_systemd_mounts PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77 COST 600 PROCESSORS 2)
    add_test(NAME tst_systemd_hung_processes COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_hung_processes.py --program ${system_test_program})
    set_tests_properties(tst_systemd_hung_processes PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77)
    add_test(NAME tst_systemd_ocf COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_ocf.py --program ${system_test_program})
    set_tests_properties(tst_systemd_ocf PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77 PROCESSORS 2)
    add_test(NAME tst_systemd_stop_commands COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_stop_commands.py --program ${system_test_program})
    set_tests_properties(tst_systemd_stop_commands PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77)
    add_test(NAME tst_cmake_install COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_cmake_install.py --build ${CMAKE_BINARY_DIR})
    set_tests_properties(tst_cmake_install PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77)
    # These steps cover moves, fences and suspensions. The release checklist runs the whole story.
    add_test(NAME tst_systemd_container COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_container.py
        --program ${system_test_program} --service $<TARGET_FILE:stamp_service> --through engine_comes_back)
    # Three Docker engines and Compose keep two CPUs busy, so other tests must not share them.
    # On a starved host, the guard rightly kills a service before it can be suspended.
    # These tests start early. Later, ctest would find room for them only after all other tests had ended.
    set_tests_properties(tst_systemd_container tst_systemd_suspension PROPERTIES PROCESSORS 5 COST 1900)
    # This story is CPU-bound, so its total time depends on the host. Each wait in it has its own deadline.
    set_tests_properties(tst_systemd_container PROPERTIES LABELS integration TIMEOUT 1200 SKIP_RETURN_CODE 77)
    # This story repeats 'init' and 'leave' twice for each call of systemctl. Each command has its own deadline.
    set_tests_properties(tst_systemd_growing PROPERTIES TIMEOUT 1200)
    set_property(TEST tst_systemd_container tst_systemd_gate tst_systemd_growing tst_systemd_suspension APPEND PROPERTY LABELS checklist)
endif()
if(Python3_FOUND)
    add_test(NAME tst_package_scripts COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_package_scripts.py)
    set_tests_properties(tst_package_scripts PROPERTIES LABELS unit TIMEOUT 60)
endif()
find_program(CLUSTD_SYSTEMD_ANALYZE systemd-analyze)
if(CLUSTD_SYSTEMD_ANALYZE)
    # At most 3.6, of which CAP_SYS_PTRACE costs 0.3; what drivers need more is said in docs/SYSTEMD.md.
    add_test(NAME unit_exposure COMMAND ${CLUSTD_SYSTEMD_ANALYZE} security --offline=true --no-pager
        --threshold=36 ${CMAKE_SOURCE_DIR}/resources/systemd/clustd.service)
    set_tests_properties(unit_exposure PROPERTIES LABELS unit TIMEOUT 60)
endif()
