set(CMAKE_UNITY_BUILD OFF)
add_custom_target(everyday) # See clustd_everyday().
# System tests run clustd as a whole. `./dev test --packaged` gives them the program of the Debian package.
set(CLUSTD_PACKAGES "" CACHE PATH "The output directory of ./dev package, if the system tests are to use it")
set(system_test_program $<TARGET_FILE:clustd>)
if(CLUSTD_PACKAGES)
    set(system_test_program ${CLUSTD_PACKAGES}/unpacked/usr/bin/clustd)
endif()
set(system_areas manual browser postgresql systemd services conformance clients turns chaos commands package views)
# The tests of each of these folders are one program, so that what they share is compiled once.
set(joined unit/mesh unit/runner unit/node unit/files unit/util unit/election unit/etcd unit/guard unit/crypto unit/config unit/wire unit/link unit/drivers unit/storage unit/serving unit/notify
    unit/mastership unit/control unit/http unit/daemon unit/provisioning)
foreach(area unit/util unit/election unit/etcd unit/guard unit/crypto unit/config unit/wire unit/link unit/drivers unit/mesh unit/storage unit/serving unit/notify unit/mastership unit/runner unit/node unit/files unit/control unit/http unit/daemon unit/provisioning manual sim scenarios integration browser postgresql systemd services conformance clients turns chaos commands model fuzz gui views lint package)
    if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${area}/CMakeLists.txt)
        set(CLUSTD_TEST_PROGRAM)
        if(area IN_LIST joined)
            string(REPLACE / _ CLUSTD_TEST_PROGRAM ${area})
        endif()
        add_subdirectory(${area})
        if(area IN_LIST system_areas)
            set_property(DIRECTORY ${area} PROPERTY LABELS system)
        endif()
        clustd_test_directory(${area})
    endif()
endforeach()
# `./dev quick` also selects all of unit/, and ../bench, which has no everyday tests.
add_custom_target(everyday_bench)
add_custom_target(everyday_unit)
list(TRANSFORM joined REPLACE "unit/" everyday_unit_ OUTPUT_VARIABLE unit_targets)
add_dependencies(everyday_unit ${unit_targets})

# What breaks the daily build, which compiles several files as one, without that build.
add_test(NAME unity_names COMMAND ${CMAKE_SOURCE_DIR}/.dev/unity-names)
set_tests_properties(unity_names PROPERTIES LABELS unit TIMEOUT 30)
clustd_everyday(TESTS unity_names)
