clustd_test(NAME tst_ocf_driver LABEL unit NEEDS_SERVER SOURCES tst_ocf_driver.cpp ../driver_by_hand.h LIBS clustd_config)
clustd_test(NAME tst_promotable LABEL unit NEEDS_SERVER SOURCES tst_promotable.cpp ../driver_by_hand.h LIBS clustd_config)
clustd_test(NAME tst_ocf_agents LABEL unit NEEDS_SERVER SOURCES tst_ocf_agents.cpp ../driver_by_hand.h LIBS clustd_config Qt6::Network)
