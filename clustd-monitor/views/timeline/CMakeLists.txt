clustd_monitor_library(clustd_monitor_timeline
    event_cells.cpp
    event_list.cpp
    event_marks.cpp
    lanes_input.cpp
    lanes_outages.cpp
    lanes_painting.cpp
    lane_segments.cpp
    lanes_widget.cpp
    lanes_window.cpp
    lanes_words.cpp
    timeline_bar.cpp
    timeline_events.cpp
    timeline_view.cpp
    why_pane.cpp)
target_link_libraries(clustd_monitor_timeline PUBLIC clustd_monitor_common)
