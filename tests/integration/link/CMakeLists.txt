add_library(clustd_link_test_support STATIC ${CMAKE_SOURCE_DIR}/tests/support/tcp_proxy.cpp
    ${CMAKE_SOURCE_DIR}/tests/support/flood.cpp ${CMAKE_SOURCE_DIR}/tests/support/hand_client.cpp ${CMAKE_SOURCE_DIR}/tests/support/link_fixture.cpp)
clustd_qt_target(clustd_link_test_support)
target_link_libraries(clustd_link_test_support PUBLIC clustd_mesh Qt6::WebSockets Qt6::Test)
target_include_directories(clustd_link_test_support PUBLIC ${CMAKE_SOURCE_DIR}/tests)

foreach(name tst_mesh tst_mesh_identity tst_mesh_access tst_link_attacks tst_link_limits tst_link_tampering
    tst_link_stalls tst_link_strangers tst_link_hour)
    clustd_test(NAME ${name} LABEL integration TIMEOUT 120 SOURCES ${name}.cpp LIBS clustd_link_test_support)
endforeach()
set_property(TEST tst_link_stalls APPEND PROPERTY ENVIRONMENT QT_NO_GLIB=1)
foreach(name tst_link_secrets tst_link_addresses)
    clustd_test(NAME ${name} LABEL integration TIMEOUT 120 SOURCES ${name}.cpp LIBS clustd_link_test_support clustd_control)
endforeach()
clustd_test(NAME tst_mesh_replacement LABEL integration TIMEOUT 120 SOURCES tst_mesh_replacement.cpp LIBS clustd_link_test_support clustd_node)
