# The monitor's models and views, off screen; with real daemons on loopback where a whole window is meant.
if(NOT CLUSTD_MONITOR)
    return()
endif()
set(CLUSTD_TEST_PROGRAM gui_tests)
include(timeline.cmake)
include(tables.cmake)
clustd_test(NAME tst_monitor_options LABEL gui SOURCES tst_monitor_options.cpp LIBS clustd_monitor_window)
clustd_test(NAME tst_monitor_menus LABEL gui SOURCES tst_monitor_menus.cpp LIBS clustd_monitor_window)
clustd_test(NAME tst_monitor_glance LABEL gui SOURCES tst_monitor_glance.cpp LIBS clustd_monitor_window)
clustd_test(NAME tst_monitor_machines LABEL gui SOURCES tst_monitor_machines.cpp LIBS clustd_monitor_window)
clustd_test(NAME tst_monitor_plain_text LABEL gui SOURCES tst_monitor_plain_text.cpp LIBS clustd_monitor_window)
clustd_test(NAME tst_monitor_overview LABEL gui SOURCES tst_monitor_overview.cpp LIBS clustd_monitor_window)
clustd_test(NAME tst_monitor_window SLOW LABEL gui TIMEOUT 240 SOURCES tst_monitor_window.cpp
    LIBS clustd_monitor_window clustd_daemon_cluster)

clustd_test(NAME tst_monitor_trouble SLOW LABEL gui TIMEOUT 240 SOURCES tst_monitor_trouble.cpp
    LIBS clustd_monitor_window clustd_daemon_cluster)

set(CLUSTD_TEST_PROGRAM) # These call their machines as others call theirs, and the last one begins on a message bus of its own.
clustd_test(NAME tst_monitor_replay SLOW LABEL gui SOURCES tst_monitor_replay.cpp LIBS clustd_monitor_timeline)
clustd_test(NAME tst_monitor_events LABEL gui SOURCES tst_monitor_events.cpp LIBS clustd_monitor_timeline)
clustd_test(NAME tst_monitor_notices LABEL gui SOURCES tst_monitor_notices.cpp LIBS clustd_monitor_window Qt6::DBus)
set_tests_properties(tst_monitor_notices PROPERTIES SKIP_RETURN_CODE 77)

add_test(NAME tst_translations COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tst_translations.py $<TARGET_FILE:Qt6::lupdate>)
set_tests_properties(tst_translations PROPERTIES LABELS gui TIMEOUT 120)

# The same programs on a real X server, where there is one to start: focus, fonts and scaling are not
# those of the offscreen platform.
find_program(CLUSTD_XVFB_RUN xvfb-run)
if(CLUSTD_XVFB_RUN)
    foreach(name timeline lanes topology tables charts options overview window)
        add_test(NAME tst_monitor_${name}_xcb COMMAND ${CLUSTD_XVFB_RUN} -a -s "-screen 0 1600x1000x24" ${CMAKE_BINARY_DIR}/tests/tst_monitor_${name})
        set_tests_properties(tst_monitor_${name}_xcb PROPERTIES LABELS gui TIMEOUT 240 ENVIRONMENT QT_QPA_PLATFORM=xcb)
    endforeach()
endif()
