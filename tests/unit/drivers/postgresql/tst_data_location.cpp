// Is the stale one of two data directories refused, while a complete move is accepted?

#include "drivers/postgresql/files/data_location.h"
#include "drivers/postgresql/files/data_stamp.h"
#include "drivers/postgresql/files/data_volumes.h"
#include "util/replace_file.h"

#include <QDir>
#include <QTemporaryDir>
#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestDataLocation : public QObject
{
    Q_OBJECT

    struct Data
    {
        quint64 system = 7;
        qint32 state = 6; // DB_IN_PRODUCTION
        qint64 time = 100;
        quint64 checkpoint = 100;
        quint64 stamp = 100;
    };

    QString at(const QString &name) const { return m_root->filePath(name); }
    void write(const QString &name, const QByteArray &bytes) const
    {
        QVERIFY(QDir().mkpath(QFileInfo(at(name)).path()) && replaceFile(at(name), bytes));
    }
    void create(const QString &name, const Data &data) const
    {
        const DataDirectory::ControlHeader header{
            data.system, 0, 0, data.state, data.time, data.checkpoint};
        write(name + u"/global/pg_control"_s,
            QByteArray(reinterpret_cast<const char *>(&header), sizeof header));
        write(name + u"/clustd.stamp"_s, DataStamp{1, data.stamp}.toText());
    }
    void nameInConfig(const QString &name) const
    {
        write(u"postgresql.conf"_s, "include 'more.conf'\n");
        write(u"more.conf"_s, "data_directory = '" + at(name).toUtf8() + "'\n");
    }
    PostgresqlSettings settingsFor(const QString &name) const
    {
        PostgresqlSettings settings;
        settings.dataDirectory = at(name);
        settings.configFileOutsideDataDirectory = at(u"postgresql.conf"_s);
        return settings;
    }
    Result<void> claim(const QString &name) const
    {
        return DataLocation(settingsFor(name), {u"c"_s, u"n"_s, m_root->path()}, u"db"_s).claim();
    }

    const QString m_old = u"old"_s;
    const QString m_new = u"new"_s;
    std::optional<QTemporaryDir> m_root;

private Q_SLOTS:
    void init()
    {
        m_root.emplace();
        create(m_old, {});
        create(m_new, {});
    }

    void refusesOnceAServerHasUsedTheNamedDirectory()
    {
        nameInConfig(m_new);
        QVERIFY(claim(m_old));
        create(m_new, {.time = 101});
        const Result<void> claimed = claim(m_old);
        QVERIFY(!claimed);
        QVERIFY(claimed.error().what.contains(at(m_old)));
        QVERIFY(claimed.error().what.contains(at(m_new)));
        QVERIFY(claim(m_new));
    }

    void doesNotRefillADirectoryThatWasMovedAway()
    {
        nameInConfig(m_new);
        QVERIFY(!claim(u"absent"_s));
    }

    void refusesACopyThatIsBehind()
    {
        QVERIFY(claim(m_old));
        for (const Data &later : {Data{.time = 101}, Data{.checkpoint = 101}, Data{.stamp = 101}}) {
            create(m_old, later);
            QVERIFY(!claim(m_new));
        }
        QVERIFY(QDir().rename(at(m_old), at(u"aside"_s)));
        QVERIFY(claim(m_new));
    }

    void doesNotReturnAfterACompleteMove()
    {
        QVERIFY(claim(m_old));
        QVERIFY(claim(m_new));
        create(m_new, {.stamp = 101});
        QVERIFY(!claim(m_old));
    }

    void findsTheDirectoryOfAnEarlierRelease()
    {
        write(u"new/postmaster.opts"_s, "postgres \"-D\" \"" + at(m_old).toUtf8() + "\" \"-c\"\n");
        create(m_old, {.time = 101});
        QVERIFY(!claim(m_new));
    }

    /// These files contain absolute paths, so the test writes them in the format of 4e44c478.
    void opensTheStoredPaths()
    {
        write(u"db.directory"_s, at(m_old).toUtf8());
        create(m_old, {.time = 101});
        QVERIFY(!claim(m_new));

        const QString volume = at(u"volume"_s);
        write(u"db.volumes"_s, u"%1/data\t%1\n"_s.arg(volume).toUtf8());
        const DataVolumes volumes({u"c"_s, u"n"_s, m_root->path()}, u"db"_s);
        const auto absence = volumes.findAbsence({volume + u"/data"_s, std::nullopt}, false);
        QVERIFY(absence.value().isVolumeMissing);
    }

    void acceptsAnEmptyDirectoryOrAnotherDatabase()
    {
        QVERIFY(claim(m_old));
        create(m_new, {.system = 8, .checkpoint = 1});
        QVERIFY(claim(m_new));
        QVERIFY(claim(u"absent"_s));
    }

    void handsBackOnlyTheCurrentDirectory()
    {
        const auto check = [this](const QString &name) {
            return DataLocation(settingsFor(name), {u"c"_s, u"n"_s, m_root->path()}, u"db"_s)
                .checkStartWithoutClustd();
        };
        QVERIFY(claim(m_old));
        QVERIFY(check(m_old));
        create(m_old, {.time = 101});
        nameInConfig(m_new);
        QVERIFY(!check(m_old));
        QVERIFY(!check(m_new));
    }

    void followsLinks()
    {
        const QString link = u"link"_s;
        QVERIFY(QFile::link(at(m_old), at(link)));
        nameInConfig(link);
        QCOMPARE(readDifferingDataDirectory(settingsFor(m_old)), QString());
        QVERIFY(claim(link));
        create(m_old, {.time = 101});
        QVERIFY(QFile::remove(at(link)) && QFile::link(at(m_new), at(link)));
        QVERIFY(!claim(link));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestDataLocation)
#include "tst_data_location.moc"
