clustd_test(NAME tst_address_check LABEL unit SOURCES tst_address_check.cpp LIBS clustd_config clustd_drivers clustd_driver_checks Qt6::Network)
clustd_test(NAME tst_failing_check LABEL unit SOURCES tst_failing_check.cpp LIBS clustd_drivers)
clustd_test(NAME tst_wrong_check LABEL unit SOURCES tst_wrong_check.cpp LIBS clustd_drivers clustd_policy Qt6::Network)
