# The unit under a real systemd in namespaces of its own. Sanitizers need what the unit forbids.
find_package(Python3 COMPONENTS Interpreter)
if(Python3_FOUND AND NOT CLUSTD_SANITIZER)
    foreach(name tst_systemd tst_systemd_container tst_systemd_driver tst_systemd_growing tst_systemd_init tst_systemd_instances tst_systemd_names tst_systemd_postgresql tst_systemd_suspension)
        add_test(NAME ${name} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py
            --program $<TARGET_FILE:clustd> --service $<TARGET_FILE:stamp_service>)
        set_tests_properties(${name} PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77 COST 600)
    endforeach()
    add_test(NAME tst_systemd_membership COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_membership.py --program $<TARGET_FILE:clustd>)
    set_tests_properties(tst_systemd_membership PROPERTIES LABELS integration TIMEOUT 900 SKIP_RETURN_CODE 77 COST 600 PROCESSORS 2)
    add_test(NAME tst_systemd_rotation COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_rotation.py --program $<TARGET_FILE:clustd>)
    add_test(NAME tst_systemd_unlisted_voter COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_unlisted_voter.py --program $<TARGET_FILE:clustd>)
    set_tests_properties(tst_systemd_rotation tst_systemd_unlisted_voter PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77 PROCESSORS 2)
    add_test(NAME tst_systemd_checks COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_checks.py --program $<TARGET_FILE:clustd>)
    set_tests_properties(tst_systemd_checks PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77)
    add_test(NAME tst_systemd_mounts COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_mounts.py --program $<TARGET_FILE:clustd>)
    set_tests_properties(tst_systemd_mounts PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77 COST 600 PROCESSORS 2)
    add_test(NAME tst_systemd_hung_processes COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_systemd_hung_processes.py --program $<TARGET_FILE:clustd>)
    set_tests_properties(tst_systemd_hung_processes PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77)
    # Three Docker engines and Compose keep two CPUs busy, so other tests must not share them.
    # On a starved host, the guard rightly kills a service before it can be suspended.
    set_tests_properties(tst_systemd_container tst_systemd_suspension PROPERTIES PROCESSORS 5)
endif()
if(Python3_FOUND)
    add_test(NAME tst_package_scripts COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tst_package_scripts.py)
    set_tests_properties(tst_package_scripts PROPERTIES LABELS unit TIMEOUT 60)
endif()
find_program(CLUSTD_SYSTEMD_ANALYZE systemd-analyze)
if(CLUSTD_SYSTEMD_ANALYZE)
    # At most 3.5; what drivers need more is said in docs/SYSTEMD.md.
    add_test(NAME unit_exposure COMMAND ${CLUSTD_SYSTEMD_ANALYZE} security --offline=true --no-pager
        --threshold=35 ${CMAKE_SOURCE_DIR}/resources/systemd/clustd.service)
    set_tests_properties(unit_exposure PROPERTIES LABELS unit TIMEOUT 60)
endif()
