# Bytes and plain structs; no event loop.
add_library(clustd_wire STATIC cbor_bytes.cpp cbor_document.cpp decoder.cpp encoder.cpp field_reader.cpp sealed_channel.cpp)
target_link_libraries(clustd_wire PUBLIC clustd_crypto clustd_election)
clustd_qt_target(clustd_wire WITHOUT_MOC)
