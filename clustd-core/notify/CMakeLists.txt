# Who tells people what, and when: a pure class; no process, no socket and no thread is linked here on purpose.
add_library(clustd_notify_policy STATIC occasion.cpp notification.cpp notification_policy.cpp notifier.cpp planned_work.cpp)
target_link_libraries(clustd_notify_policy PUBLIC clustd_control_api)
clustd_qt_target(clustd_notify_policy WITHOUT_MOC)

# The same carried out: mail, webhook and command, on a thread of their own.
add_library(clustd_notify STATIC mail.cpp notifications.cpp sender.cpp)
target_link_libraries(clustd_notify PUBLIC clustd_notify_policy clustd_config clustd_storage PRIVATE clustd_driver_network)
clustd_qt_target(clustd_notify)
