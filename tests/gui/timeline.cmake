clustd_test(NAME tst_monitor_timeline LABEL gui SOURCES tst_monitor_timeline.cpp LIBS clustd_monitor_timeline)
clustd_test(NAME tst_monitor_topology SLOW LABEL gui SOURCES tst_monitor_topology.cpp LIBS clustd_monitor_topology)
clustd_test(NAME tst_monitor_lanes LABEL gui SOURCES tst_monitor_lanes.cpp LIBS clustd_monitor_timeline)
