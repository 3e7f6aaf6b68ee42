clustd_test(NAME tst_vip_type LABEL unit SOURCES tst_vip_type.cpp LIBS clustd_config)
clustd_test(NAME tst_neighbour_packets LABEL unit SOURCES tst_neighbour_packets.cpp LIBS clustd_driver_vip)
clustd_test(NAME tst_port_watch LABEL unit SOURCES tst_port_watch.cpp LIBS clustd_driver_vip)
clustd_test(NAME tst_vip_driver LABEL unit SHARDS 2 TIMEOUT 240 SOURCES tst_vip_driver.cpp LIBS clustd_driver_vip)
