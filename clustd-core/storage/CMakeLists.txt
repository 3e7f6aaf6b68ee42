# What outlives the daemon: vote, settings, journal. No sockets.
add_library(clustd_storage STATIC disk_watch.cpp journal.cpp journal_file.cpp machine_names.cpp settings.cpp state_file.cpp state_store.h stored_state.cpp vote_store.cpp)
target_link_libraries(clustd_storage PUBLIC clustd_util clustd_election clustd_control_api clustd_wire Threads::Threads PRIVATE clustd_crypto)
clustd_qt_target(clustd_storage)
