#pragma once

#include "util/duration_text.h"
#include "util/words.h"
#include "yaml/findings.h"
#include "yaml/yaml_document.h"

#include <QHash>
#include <QStringList>

#include <initializer_list>
#include <limits>
#include <optional>
#include <utility>

namespace clustd::yaml {

/// Where each key of the file stands, for checks that look at several keys at once.
using LineMap = QHash<QString, int>;

/// So much of an unknown key is shown in a message.
inline constexpr qsizetype kKeyShown = 32;

/// A file that a key names, and that people or programs renew in its place while the daemon runs.
struct RenewedFile
{
    enum class Holds { Secret, Certificate, Authorities };
    QString key; ///< "cluster.etcd.cert_file"
    QString path; ///< Absolute
    Holds holds = Holds::Secret;

    friend bool operator==(const RenewedFile &, const RenewedFile &) = default;
};

/// What a whole reading shares.
struct Reading
{
    Findings findings;
    LineMap lines; ///< Key path -> line, of every key that is present
    /// The usual spelling of each keyword that was read, by the path of its key.
    QHash<QString, QString> keywords;
    QString directory; ///< Absolute; relative paths of the file start here
    /// Keys that people write elsewhere than they belong -> their section; empty: the top level.
    QHash<QString, QString> homes;
    QList<RenewedFile> renewed; ///< Of every key that names one
    // What `cluster:` has said, for the drivers:
    QString servingMachine; ///< This one's id; empty for a witness, and where it is not known
};

/// One map of the file: its keys are read by name, each at most once, and whatever is wrong with
/// one goes to the findings. Every reader returns nothing when the key is absent or faulty, so a
/// caller keeps its default and goes on: all faults of a file are found in one pass.
class Section
{
public:
    /// Reports the keys that are not among @p known, and those that stand twice.
    /// @param node nothing or an empty value: no key is present.
    /// @param path "cluster.machines[1]"; empty for the whole file.
    Section(const YamlNode *node, QString path, const QStringList &known, Reading &reading);

    /// For maps whose keys are the user's own, as `env`, or depend on one of them.
    static Section ofAnyKeys(const YamlNode *node, QString path, Reading &reading);

    /// For maps made with ofAnyKeys() once it is clear which keys they may have.
    void refuseUnknown(const QStringList &known) const;

    [[nodiscard]] bool has(const QString &key) const { return find(key) != nullptr; }
    [[nodiscard]] const YamlNode *find(const QString &key) const;
    [[nodiscard]] QStringList keys() const;
    [[nodiscard]] QString path(const QString &key) const;
    [[nodiscard]] int line() const { return m_line; } ///< Of the map itself
    [[nodiscard]] int line(const QString &key) const; ///< Of the map where the key is absent

    /// The value as it is written, whatever YAML would make of it; never empty. No message of this
    /// one repeats it, so secrets are read with it.
    [[nodiscard]] std::optional<QString> text(const QString &key) const;
    [[nodiscard]] std::optional<QString> name(const QString &key) const;
    [[nodiscard]] std::optional<std::int64_t> integer(
        const QString &key, std::int64_t min, std::int64_t max) const;
    /// More than zero.
    [[nodiscard]] std::optional<Duration> duration(
        const QString &key, const Unitless &unitless = {}) const;
    /// The same; an empty text where the value says that there is to be none (meansNone()).
    [[nodiscard]] std::optional<QString> textOrNone(const QString &key) const;
    /// Absolute; empty where there is to be none. A file of such a name is written as './no'.
    [[nodiscard]] std::optional<QString> filePath(const QString &key) const;
    /// The same, of a file that is in use for as long as the daemon runs.
    [[nodiscard]] std::optional<QString> renewedFile(
        const QString &key, RenewedFile::Holds holds) const;
    /// Absolute; that there is to be none is a fault with @p remedy.
    [[nodiscard]] std::optional<QString> neededPath(
        const QString &key, const QString &remedy) const;
    /// A list; a value that is none is a fault.
    [[nodiscard]] std::vector<YamlNode> list(const QString &key) const;

    /// Returns whether the value is @p keyword in any letter case, and records that spelling.
    bool isKeyword(const QString &key, const QString &keyword) const;

    template <typename T>
    [[nodiscard]] std::optional<T> choice(
        const QString &key, std::initializer_list<std::pair<QString, T>> choices) const
    {
        const std::optional<QString> word = text(key);
        if (!word)
            return std::nullopt;
        QStringList words;
        for (const auto &[known, value] : choices) {
            if (isKeyword(key, known))
                return value;
            words += known;
        }
        refuseChoice(key, *word, words);
        return std::nullopt;
    }

    void fault(const QString &key, const QString &what, const QString &remedy) const;
    void warn(const QString &key, const QString &what, const QString &remedy) const;
    /// Findings::isInDoubt()
    [[nodiscard]] bool isInDoubt(const QString &key) const;

private:
    Section(const YamlNode *node, QString path, Reading &reading);

    void refuseChoice(const QString &key, const QString &word, const QStringList &words) const;
    [[nodiscard]] const YamlNode *scalar(const QString &key) const;

    const YamlNode *m_node; ///< Null: absent
    QString m_path;
    int m_line = 0;
    Reading &m_reading;
};

/// A section below another, or one without keys where the file has none.
[[nodiscard]] Section subsection(
    const Section &above, const QString &key, const QStringList &known, Reading &reading);

/// The text of an element of a list, or nothing after a fault. @p wanted: "an address
/// ws://host:port".
[[nodiscard]] std::optional<QString> elementText(
    const YamlNode &element, const QString &path, const QString &wanted, Reading &reading);

} // namespace clustd::yaml
