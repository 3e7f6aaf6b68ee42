# What things cost. `./dev bench` runs the programs and cluster_bench.py, which measures real daemons, with the release
# preset. Of the tests only one run of each program is part, which looks at no figure.
set_property(DIRECTORY PROPERTY LABELS bench/)
foreach(name bench_sealing bench_link)
    add_executable(${name} ${name}.cpp)
    clustd_qt_target(${name} WITHOUT_MOC)
    target_link_libraries(${name} PRIVATE clustd_link)
    target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR})
    set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bench)
    if(BUILD_TESTING)
        add_test(NAME ${name} COMMAND ${name} --smoke)
        set_tests_properties(${name} PROPERTIES LABELS bench TIMEOUT 60)
    endif()
endforeach()

# Against real daemons, with what the tests have for that.
if(BUILD_TESTING)
    add_executable(bench_requests bench_requests.cpp)
    clustd_qt_target(bench_requests WITHOUT_MOC)
    target_link_libraries(bench_requests PRIVATE clustd_daemon_guests)
    target_include_directories(bench_requests PRIVATE ${CMAKE_SOURCE_DIR})
    set_target_properties(bench_requests PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bench)
endif()

# The providers' examples against their mocks, with one move for each kind of fault.
find_package(Python3 COMPONENTS Interpreter)
if(BUILD_TESTING AND Python3_FOUND AND NOT CLUSTD_SANITIZER)
    add_test(NAME provider_examples COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/provider_bench.py
        $<TARGET_FILE:clustd> --moves 4 --idle-seconds 0)
    set_tests_properties(provider_examples PROPERTIES LABELS integration TIMEOUT 300 RUN_SERIAL TRUE)
endif()
