add_test(NAME tst_publish COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tst_publish.py)
set_tests_properties(tst_publish PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77)

# The Debian packages, for `./dev test --packaged`. `./dev package --test` has the longer stories.
if(NOT CLUSTD_PACKAGES)
    return()
endif()
cmake_host_system_information(RESULT release QUERY DISTRIB_VERSION_CODENAME)
set(packages --packages ${CLUSTD_PACKAGES} --release ${release})
add_test(NAME tst_package COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tst_package.py ${packages})
add_test(NAME tst_ansible COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tst_ansible.py ${packages} --only web --step refuses_another_build_of_the_same_version)
add_test(NAME tst_packaged_monitor COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tst_packaged_monitor.py ${CLUSTD_PACKAGES}/unpacked/usr/bin)
add_test(NAME tst_tutorials_debian13 COMMAND ${CMAKE_SOURCE_DIR}/.dev/on-release trixie run ${system_test_program}
    tests/manual/tst_tutorials.py --program ${system_test_program})
set_tests_properties(tst_package tst_ansible tst_tutorials_debian13 PROPERTIES TIMEOUT 1500 SKIP_RETURN_CODE 77 PROCESSORS 2 COST 800)
set_tests_properties(tst_ansible tst_tutorials_debian13 PROPERTIES LABELS checklist)
set_tests_properties(tst_packaged_monitor PROPERTIES TIMEOUT 300)
