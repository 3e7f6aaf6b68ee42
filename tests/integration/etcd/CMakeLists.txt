# Real servers; each test skips itself where etcd is not installed.
add_library(clustd_etcd_test_support STATIC ${CMAKE_SOURCE_DIR}/tests/support/etcd_cluster.cpp)
clustd_qt_target(clustd_etcd_test_support WITHOUT_MOC)
target_link_libraries(clustd_etcd_test_support PUBLIC clustd_etcd Qt6::Test)
target_include_directories(clustd_etcd_test_support PUBLIC ${CMAKE_SOURCE_DIR}/tests)

clustd_test(NAME tst_etcd_register LABEL integration TIMEOUT 240 SOURCES tst_etcd_register.cpp LIBS clustd_etcd_test_support)
clustd_test(NAME tst_etcd_login LABEL integration TIMEOUT 240 SOURCES tst_etcd_login.cpp LIBS clustd_etcd_test_support)
clustd_test(NAME tst_etcd_election LABEL integration TIMEOUT 240 SOURCES tst_etcd_election.cpp LIBS clustd_etcd_test_support clustd_mastership)
clustd_test(NAME tst_etcd_daemon LABEL integration TIMEOUT 600 SOURCES tst_etcd_daemon.cpp LIBS clustd_etcd_test_support clustd_daemon_cluster)
clustd_test(NAME tst_etcd_operations LABEL integration TIMEOUT 600 SOURCES tst_etcd_operations.cpp LIBS clustd_etcd_test_support clustd_daemon_cluster)
