# What this machine says over HTTP. Sees the structs that clients get, and neither mesh nor election: the node gives it what
# it shows. prometheus-cpp-core alone; its other parts bring a web server of their own.

# The page for browsers is part of the program.
file(READ page.html CLUSTD_PAGE)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS page.html)
configure_file(page_text.cpp.in page_text.cpp @ONLY)
add_library(clustd_http STATIC acceptor.cpp agent_check.cpp dispatcher.cpp endpoint.cpp event_stream.cpp pages.cpp poller.cpp
    role_verdict.cpp server.cpp summary.cpp web_server.cpp ${CMAKE_CURRENT_BINARY_DIR}/page_text.cpp)
target_link_libraries(clustd_http PUBLIC clustd_control_api clustd_admission clustd_util
    PRIVATE clustd_crypto PkgConfig::libmicrohttpd Threads::Threads)
if(CLUSTD_HAS_METRICS)
    target_sources(clustd_http PRIVATE metrics.cpp)
    target_link_libraries(clustd_http PRIVATE PkgConfig::prometheus_core)
else()
    target_sources(clustd_http PRIVATE metrics_absent.cpp)
endif()
clustd_qt_target(clustd_http)
