add_library(clustd_driver_network STATIC network_task.cpp helper_program.cpp http_request.cpp network_driver.cpp placeholders.cpp
    access_schedule.cpp provider_driver.cpp server_wait.cpp web_call.cpp web_request.cpp)
target_link_libraries(clustd_driver_network PUBLIC clustd_driver_processes)
clustd_qt_target(clustd_driver_network)
