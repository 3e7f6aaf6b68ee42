#pragma once

#include "election/incarnation_memory.h"
#include "runner/kept_config.h"
#include "runner/packets.h"
#include "storage/state_file.h"

#include <cstdlib>
#include <cxxabi.h>
#include <functional>
#include <typeinfo>

/// A sample of everything that the daemon and the runner send each other.
namespace clustd::test::protocol {

/// Encoded samples in hexadecimal, by name.
using Samples = QMap<QByteArray, QByteArray>;

template <typename T> void fillValue(T &value, int number);

/// Numbers the fields in the order of their declaration. If fields() lists two of the same type in
/// another order, the bytes therefore change.
template <typename... Field> void fillFields(Field &...fields)
{
    [[maybe_unused]] const auto numberOf = [&]([[maybe_unused]] const void *field) {
        return (1 + ... + int(std::less<const void *>()(&fields, field)));
    };
    (fillValue(fields, numberOf(&fields)), ...);
}

template <typename T> void fillValue(T &value, int number)
{
    const QString text = QString::number(number);
    if constexpr (std::is_same_v<T, bool>)
        value = number % 2 != 0;
    else if constexpr (std::is_enum_v<T> || std::is_integral_v<T> || std::is_same_v<T, Duration>)
        value = static_cast<T>(number);
    else if constexpr (std::is_same_v<T, Instant>)
        value = Instant(Duration(number));
    else if constexpr (std::is_same_v<T, QString>)
        value = text;
    else if constexpr (std::is_same_v<T, QByteArray>)
        value = text.toLatin1();
    else if constexpr (std::is_same_v<T, std::string>)
        value = text.toStdString();
    else if constexpr (runner::detail::IsOptional<T>::value)
        fillValue(value.emplace(), number);
    else if constexpr (runner::detail::IsList<T>::value)
        fillValue(value.emplace_back(), number);
    else if constexpr (runner::detail::IsTextMap<T>::value)
        fillValue(value[QStringLiteral("key")], number);
    else if constexpr (requires { typename T::mapped_type; })
        value[QStringLiteral("key")] = text;
    else if constexpr (control::IsRow<T> && !std::is_empty_v<T>)
        T::fields()([&](const auto &...field) { fillFields(value.*field.member...); });
    else if constexpr (requires { value.fields(); })
        std::apply([](auto &...field) { fillFields(field...); }, value.fields());
    else { // A StrongId
        std::decay_t<decltype(value.value())> inner{};
        fillValue(inner, number);
        value = T(inner);
    }
}

template <typename T> QByteArray typeName()
{
    const std::unique_ptr<char, void (*)(void *)> name(
        abi::__cxa_demangle(typeid(T).name(), nullptr, nullptr, nullptr), &std::free);
    return QByteArray(name.get()).split(':').last();
}

/// The names of the samples that may grow at their end within one version begin with this prefix.
inline constexpr const char *kRowPrefix = "row/";

/// Gives each row in @p value a sample of its own, and leaves an empty row in its place in @p
/// bytes. A field that is appended to a row thus changes only the end of that row's sample.
template <typename T> void extractRows(Samples &samples, QByteArray &bytes, const T &value)
{
    if constexpr (runner::detail::IsOptional<T>::value) {
        if (value)
            extractRows(samples, bytes, *value);
    } else if constexpr (runner::detail::IsList<T>::value) {
        extractRows(samples, bytes, value.front());
    } else if constexpr (runner::detail::IsTextMap<T>::value) {
        extractRows(samples, bytes, value.begin()->second);
    } else if constexpr (control::IsRow<T>) {
        QByteArray row;
        QDataStream out(&row, QIODevice::WriteOnly);
        runner::detail::put(out, value);
        const QByteArray emptyRow(sizeof(quint32), '\0');
        bytes.replace(row, emptyRow);
        QByteArray fields = row.sliced(emptyRow.size());
        control::forEachField<T>(
            [&](const auto &field) { extractRows(samples, fields, value.*field.member); });
        samples[kRowPrefix + typeName<T>()] = fields.toHex();
    }
}

/// Adds one packet for each message in @p Message, which may be a variant of variants.
template <typename Packet, typename Message = Packet>
void addPackets(Samples &samples, const QByteArray &direction)
{
    if constexpr (runner::detail::IsVariant<Message>::value) {
        const auto addEach = [&]<typename... Inner>(const std::variant<Inner...> *) {
            (addPackets<Packet, Inner>(samples, direction), ...);
        };
        addEach(static_cast<const Message *>(nullptr));
    } else {
        Message message;
        fillValue(message, 0);
        QByteArray name = direction + typeName<Message>();
        while (samples.contains(name)) // Two namespaces may use the same name.
            name += '+';
        QByteArray packet = runner::pack<Packet>(message);
        std::apply([&](const auto &...field) { (extractRows(samples, packet, field), ...); },
            message.fields());
        samples[name] = packet.toHex();
    }
}

template <typename... Enum> QByteArray numbersOf(Enum... values)
{
    return QByteArray((std::string() + ... + char(values)).c_str(), sizeof...(values)).toHex();
}

/// Enumerators are sent as their numbers.
inline void addEnumerators(Samples &samples)
{
    using Kind = election::ServiceCommand::Kind;
    using What = runner::TellManager::What;
    using Unfinished = election::IncarnationMemory::Unfinished;
    using notify::Occasion;
    samples["enum/ServiceCommand"]
        = numbersOf(Kind::Start, Kind::Reassert, Kind::Stop, Kind::Fence);
    samples["enum/TellManager"]
        = numbersOf(What::Ready, What::Status, What::Stopping, What::Reloading, What::Watchdog);
    samples["enum/Unfinished"]
        = numbersOf(Unfinished::Nothing, Unfinished::Campaign, Unfinished::Mandate);
    samples["enum/Occasion"] = numbersOf(Occasion::NewMaster, Occasion::NoMaster,
        Occasion::ProtectionLost, Occasion::ProtectionRegained, Occasion::Alarm, Occasion::Test);
}

/// The content of Remember::memory and Begin::memory.
inline void addMemory(Samples &samples)
{
    election::IncarnationMemory memory;
    memory.self = {NodeId{"cm-1"}, Incarnation{1}};
    memory.unfinished = election::IncarnationMemory::Unfinished::Mandate;
    memory.decided = Term{3};
    memory.term = Term{4};
    memory.set = {Term{5}, 6};
    memory.promise = election::Promise(Instant(Duration(7)));
    memory.promise.make({NodeId{"cm-2"}, Incarnation{8}}, Term{9}, Instant(Duration(10)));
    memory.released = {{{NodeId{"cm-3"}, Incarnation{11}}, Term{12}}};
    memory.master = {Term{13}, Term{14}, 15, Instant(Duration(16)), Duration(17)};
    const std::vector<std::byte> bytes = memory.encode();
    samples["content/memory"]
        = QByteArray(reinterpret_cast<const char *>(bytes.data()), qsizetype(bytes.size())).toHex();
}

/// The content of StoreVote, Begin::vote and Begin::commitment.
inline void addVote(Samples &samples)
{
    const storage::StateOwner owner{"web", NodeId{"cm-1"}};
    const std::vector<election::Member> members{{NodeId{"cm-1"}, false}, {NodeId{"cm-2"}, true}};
    const auto sample = [&](bool isSettled, const election::SetPolicy &policy) {
        const election::DurableState state{Term{1},
            election::NodeIncarnation{NodeId{"cm-2"}, Incarnation{2}},
            std::make_shared<const election::VoterSet>(
                election::Epoch{Term{3}, 4}, members, election::Identity{5, isSettled}, policy)};
        return storage::formatState(owner, state).toHex();
    };
    samples["content/first-vote"] = sample(false, {});
    samples["content/vote"] = sample(true, {});
    samples["content/synchronous-vote"] = sample(true, {election::Replication::Synchronous});
    samples["content/asynchronous-vote"]
        = sample(true, {election::Replication::Asynchronous, {Term{7}, 8}, true});
    const election::Commitment commitment{
        std::chrono::microseconds(6), "naive", {NodeId{"cm-3"}}, true, true, 9, 10, {Term{11}, 12}};
    samples["content/commitment"] = storage::formatCommitment(commitment).toHex();
}

/// The content of Begin::config, ConfigRead::config and FilesRenewed::config.
inline void addConfig(Samples &samples)
{
    config::Loaded loaded;
    loaded.yaml = "yaml";
    loaded.host = {QStringLiteral("id"), QStringLiteral("host"), {QStringLiteral("10.0.0.1")}};
    config::Config &config = loaded.config.emplace();
    config.file = QStringLiteral("file");
    config.cluster.secret = "secret";
    config.cluster.previousSecrets = {"previous"};
    config.http.token = "token";
    config.cluster.etcd.authority = "authority";
    config.cluster.etcd.certificate = "certificate";
    config.cluster.etcd.key = "key";
    config.cluster.etcd.password = "password";
    samples["content/config"] = daemon::KeptConfig::contentOf(loaded).toHex();
}

inline Samples allSamples()
{
    Samples samples;
    addPackets<runner::FromDaemon>(samples, "daemon/");
    addPackets<runner::FromRunner>(samples, "runner/");
    addEnumerators(samples);
    addMemory(samples);
    addVote(samples);
    addConfig(samples);
    return samples;
}

} // namespace clustd::test::protocol
