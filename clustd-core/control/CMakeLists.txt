# The structs alone, for those who answer; with the client, for those who ask. The monitor links the latter and nothing
# above it.
add_library(clustd_control_api STATIC alarm_message.cpp alarm_table.cpp causes.cpp client_outage.cpp cluster_facts.cpp control_api.cpp election_text.cpp event_entry.cpp event_filter.cpp event_names.cpp event_text.cpp link_pages.cpp map_reader.cpp output.cpp
    diagnosis.cpp failed_start_problems.cpp host_readiness.cpp machine_health.cpp machine_problems.cpp maintenance_reasons.cpp outage_problems.cpp remedy.cpp alarm_problem.cpp service_facts.cpp successors.cpp
    downtime.cpp status_rows.cpp status_text.cpp story_facts.cpp story_builder.cpp story_text.cpp text_table.cpp timeline_event.cpp timing_advice.cpp verdict.cpp)
target_link_libraries(clustd_control_api PUBLIC clustd_election clustd_util Qt6::Core)
clustd_qt_target(clustd_control_api WITHOUT_MOC)

add_library(clustd_control STATIC access.cpp control_client.cpp majority_finder.cpp slow_link.cpp)
target_link_libraries(clustd_control PUBLIC clustd_control_api clustd_crypto clustd_wire clustd_link Qt6::Network)
clustd_qt_target(clustd_control)
