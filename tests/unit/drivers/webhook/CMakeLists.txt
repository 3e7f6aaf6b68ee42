clustd_test(NAME tst_webhook_driver LABEL unit SOURCES tst_webhook_driver.cpp ../driver_by_hand.h LIBS clustd_config Qt6::Network)
clustd_test(NAME tst_webhook_assignment LABEL unit SOURCES tst_webhook_assignment.cpp ../driver_by_hand.h LIBS clustd_config clustd_driver_webhook Qt6::Network)
