# Real daemons, real processes, loopback. The stamping service and the harness serve every test here.
add_executable(stamp_service ${CMAKE_SOURCE_DIR}/tests/support/stamp_service.cpp)
target_link_libraries(stamp_service PRIVATE clustd_warnings Threads::Threads)
set_target_properties(stamp_service PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

add_library(hung_disk MODULE ${CMAKE_SOURCE_DIR}/tests/support/hung_disk.cpp)
target_link_libraries(hung_disk PRIVATE clustd_warnings ${CMAKE_DL_LIBS})
target_compile_options(hung_disk PRIVATE -fno-sanitize=all)
target_link_options(hung_disk PRIVATE -fno-sanitize=all)
# A sanitizer's runtime must be loaded before whatever else is preloaded.
set(preloaded_first "")
if(CLUSTD_SANITIZER MATCHES "address|thread")
    string(REPLACE "address" "libasan.so" runtime ${CMAKE_MATCH_0})
    string(REPLACE "thread" "libtsan.so" runtime ${runtime})
    execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=${runtime} OUTPUT_VARIABLE preloaded_first
        OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
endif()
set_target_properties(hung_disk PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

add_library(clustd_daemon_cluster STATIC ${CMAKE_SOURCE_DIR}/tests/support/daemon_cluster.cpp)
clustd_qt_target(clustd_daemon_cluster WITHOUT_MOC)
target_link_libraries(clustd_daemon_cluster PUBLIC Qt6::Core Qt6::Network Qt6::Test PRIVATE clustd_control)
target_include_directories(clustd_daemon_cluster PUBLIC ${CMAKE_SOURCE_DIR}/tests)
target_compile_definitions(clustd_daemon_cluster PRIVATE CLUSTD_BINARY_DIR="${CMAKE_BINARY_DIR}"
    CLUSTD_PRELOADED_FIRST="${preloaded_first}")
add_dependencies(clustd_daemon_cluster stamp_service hung_disk clustd)

# A program of its own, so that the everyday suite does not compile the others.
set(CLUSTD_TEST_PROGRAM)
clustd_test(NAME tst_daemon_failover LABEL integration EVERYDAY SHARDS 6 TIMEOUT 900 SOURCES tst_daemon_failover.cpp LIBS clustd_daemon_cluster)
set(CLUSTD_TEST_PROGRAM integration_daemon)
clustd_test(NAME tst_daemon_truth LABEL integration TIMEOUT 600 SOURCES tst_daemon_truth.cpp LIBS clustd_daemon_cluster)
clustd_test(NAME tst_daemon_replaced LABEL integration TIMEOUT 900 SOURCES tst_daemon_replaced.cpp LIBS clustd_daemon_cluster)
add_executable(hostile_daemon ${CMAKE_SOURCE_DIR}/tests/support/hostile_daemon.cpp)
clustd_qt_target(hostile_daemon WITHOUT_MOC)
target_link_libraries(hostile_daemon PRIVATE clustd_runner)
set_target_properties(hostile_daemon PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
clustd_test(NAME tst_daemon_upgrade LABEL integration TIMEOUT 900 SOURCES tst_daemon_upgrade.cpp LIBS clustd_daemon_cluster DEPENDS hostile_daemon)
clustd_test(NAME tst_daemon_commands LABEL integration TIMEOUT 900 SOURCES tst_daemon_commands.cpp LIBS clustd_daemon_cluster)
clustd_test(NAME tst_daemon_scripts LABEL integration TIMEOUT 900 SOURCES tst_daemon_scripts.cpp LIBS clustd_daemon_cluster)
clustd_test(NAME tst_daemon_start LABEL integration TIMEOUT 900 SOURCES tst_daemon_start.cpp LIBS clustd_daemon_cluster)
set_tests_properties(tst_daemon_start PROPERTIES PROCESSORS 3) # Who is first depends on who is slow
foreach(name tst_daemon_one_file tst_daemon_join tst_daemon_growing tst_daemon_renamed tst_daemon_changed_files)
    clustd_test(NAME ${name} LABEL integration TIMEOUT 900 SOURCES ${name}.cpp LIBS clustd_daemon_cluster)
endforeach()
clustd_test(NAME tst_daemon_hostile LABEL integration TIMEOUT 900 SOURCES tst_daemon_hostile.cpp LIBS clustd_daemon_cluster)
clustd_test(NAME tst_daemon_misconfigured LABEL integration TIMEOUT 900 SOURCES tst_daemon_misconfigured.cpp LIBS clustd_daemon_cluster)
clustd_test(NAME tst_daemon_notify LABEL integration TIMEOUT 900 SOURCES tst_daemon_notify.cpp LIBS clustd_daemon_cluster)
clustd_test(NAME tst_daemon_orders LABEL integration TIMEOUT 900 SOURCES tst_daemon_orders.cpp LIBS clustd_daemon_cluster)
clustd_test(NAME tst_daemon_preferred LABEL integration TIMEOUT 900 SOURCES tst_daemon_preferred.cpp LIBS clustd_daemon_cluster)
clustd_test(NAME tst_daemon_process LABEL integration TIMEOUT 900 SOURCES tst_daemon_process.cpp LIBS clustd_daemon_cluster)
clustd_test(NAME tst_daemon_ready LABEL integration TIMEOUT 900 SOURCES tst_daemon_ready.cpp LIBS clustd_daemon_cluster)
clustd_test(NAME tst_daemon_sets LABEL integration TIMEOUT 900 SOURCES tst_daemon_sets.cpp LIBS clustd_daemon_cluster)
clustd_test(NAME tst_daemon_strangers LABEL integration TIMEOUT 900 SOURCES tst_daemon_strangers.cpp LIBS clustd_daemon_cluster)
clustd_test(NAME tst_daemon_addresses LABEL integration TIMEOUT 900 SOURCES tst_daemon_addresses.cpp LIBS clustd_daemon_cluster)
clustd_test(NAME tst_daemon_http LABEL integration TIMEOUT 900 SOURCES tst_daemon_http.cpp LIBS clustd_daemon_cluster)
clustd_test(NAME tst_daemon_renewed LABEL integration TIMEOUT 300 SOURCES tst_daemon_renewed.cpp LIBS clustd_daemon_cluster)
clustd_test(NAME tst_daemon_vip LABEL integration TIMEOUT 900 SOURCES tst_daemon_vip.cpp LIBS clustd_daemon_cluster)
clustd_test(NAME tst_daemon_ocf LABEL integration TIMEOUT 900 SOURCES tst_daemon_ocf.cpp LIBS clustd_daemon_cluster)
set_tests_properties(tst_daemon_ocf PROPERTIES PROCESSORS 2 COST 850) # Its agents are scripts, and a fence has a deadline. Begun late, it is waited for
add_library(clustd_daemon_guests STATIC ${CMAKE_SOURCE_DIR}/tests/support/daemon_guests.cpp)
clustd_qt_target(clustd_daemon_guests WITHOUT_MOC)
target_link_libraries(clustd_daemon_guests PUBLIC clustd_daemon_cluster clustd_link_test_support clustd_control_api)
clustd_test(NAME tst_daemon_requests LABEL integration TIMEOUT 900 SOURCES tst_daemon_requests.cpp
    LIBS clustd_daemon_guests)
clustd_test(NAME tst_daemon_cut LABEL integration TIMEOUT 900 SOURCES tst_daemon_cut.cpp LIBS clustd_daemon_cluster)

add_test(NAME demo_auto COMMAND clustd demo --auto)
set_tests_properties(demo_auto PROPERTIES LABELS integration TIMEOUT 240 PROCESSORS 3
    ENVIRONMENT "http_proxy=http://127.0.0.1:9;all_proxy=socks5://127.0.0.1:9") # As in many a company, where none leads to the machines
clustd_everyday(TESTS demo_auto TARGETS clustd)
