import java.sql.*;
import java.util.*;

/** What DBeaver, Tableau and Power BI ask when they connect and browse, and how programs write. Prints what is wrong; exits 1 if anything is. */
public class Browse {
    static int done, failed;

    interface Answer { Object get() throws Exception; }

    static void check(String what, Object want, Answer answer) {
        done++;
        Object got;
        try { got = answer.get(); } catch (Exception e) { got = e.toString().replace('\n', ' '); }
        if (!String.valueOf(want).equals(String.valueOf(got))) {
            failed++;
            System.out.println("broken: " + what + " | " + got + ", want " + want);
        }
    }

    /** The values of one column, in the order of the rows. */
    static List<String> column(ResultSet rows, String name) throws SQLException {
        List<String> all = new ArrayList<>();
        try (rows) { while (rows.next()) all.add(rows.getString(name)); }
        return all;
    }

    static List<String> ask(Connection c, String sql) throws SQLException {
        try (Statement s = c.createStatement(); ResultSet r = s.executeQuery(sql)) {
            List<String> all = new ArrayList<>();
            while (r.next()) for (int i = 1; i <= r.getMetaData().getColumnCount(); i++) all.add(r.getString(i));
            return all;
        }
    }

    public static void main(String[] args) throws Exception {
        try (Connection c = DriverManager.getConnection(args[0]); Statement s = c.createStatement()) {
            check("create", 0, () -> s.executeUpdate("create table visits (id int comment 'its number', name string, price decimal(9,2), at timestamp)"));
            check("insert", 2, () -> s.executeUpdate("insert into visits values (1, 'Ann', 1.5, timestamp '2024-07-01 12:00:00'), (2, 'Bob', null, null)"));
            check("create view", 0, () -> s.executeUpdate("create view names as select name from visits"));
            try (PreparedStatement p = c.prepareStatement("insert into visits values (?, ?, ?, ?)")) {
                for (int i = 3; i < 6; i++) {
                    p.setInt(1, i);
                    p.setString(2, "it's " + i);
                    p.setBigDecimal(3, new java.math.BigDecimal("2.50"));
                    p.setTimestamp(4, Timestamp.valueOf("2024-07-01 12:00:00"));
                    p.addBatch();
                }
                check("batch", 3, () -> Arrays.stream(p.executeBatch()).map(n -> Math.max(n, 1)).sum());
            }
            check("rows", "[5]", () -> ask(c, "select count(*) from visits"));
            check("bound timestamps", "[4]", () -> ask(c, "select count(*) from visits where at = timestamp '2024-07-01 12:00:00'"));
            check("valid", true, () -> c.isValid(5));

            DatabaseMetaData d = c.getMetaData();
            check("catalogs", "[winnow]", () -> column(d.getCatalogs(), "TABLE_CAT"));
            check("schemas", "[default]", () -> column(d.getSchemas("winnow", "%"), "TABLE_SCHEM"));
            check("table types", "[TABLE, VIEW]", () -> column(d.getTableTypes(), "TABLE_TYPE"));
            check("tables", "[names, visits]", () -> column(d.getTables("winnow", "default", "%", new String[] {"TABLE", "VIEW"}), "TABLE_NAME"));
            check("tables only", "[visits]", () -> column(d.getTables(null, null, "%", new String[] {"TABLE"}), "TABLE_NAME"));
            check("columns", "[id, name, price, at]", () -> column(d.getColumns("winnow", "default", "visits", "%"), "COLUMN_NAME"));
            check("column types", "[int, string, decimal, timestamp]", () -> column(d.getColumns("winnow", "default", "visits", null), "TYPE_NAME"));
            check("scale", "[2]", () -> column(d.getColumns("winnow", "default", "visits", "price"), "DECIMAL_DIGITS"));
            for (String sql : new String[] {
                "select * from `winnow`.`default`.`visits` limit 200", "SELECT x.* FROM \"default\".visits x WHERE 1 = 0",
                "SELECT SUM(1) AS \"Number of Records\", {fn YEAR(at)} FROM visits GROUP BY {fn YEAR(at)} HAVING COUNT(1) > 0",
                "select \"X\".`name` from (select * from visits) \"X\" where at >= {ts '2024-01-01 00:00:00'} order by \"name\"",
            }) check(sql, true, () -> ask(c, sql) != null);
            check("keys", "[]", () -> ask2(d.getPrimaryKeys("winnow", "default", "visits")));
            check("indexes", "[]", () -> ask2(d.getIndexInfo("winnow", "default", "visits", false, true)));
            check("foreign keys", "[]", () -> ask2(d.getImportedKeys("winnow", "default", "visits")));
            check("functions", "[]", () -> ask2(d.getFunctions("winnow", "default", "%")));
            check("string functions", true, () -> d.getStringFunctions().contains("concat"));
            try (ResultSet r = s.executeQuery("select at, cast(at as timestamp with local time zone), cast(at as date) from visits where id = 1")) {
                r.next();
                check("timestamp", "2024-07-01 12:00:00.0", () -> r.getTimestamp(1));
                check("instant", "2024-07-01 12:00:00.0", () -> r.getTimestamp(2));
                check("text of a timestamp", "2024-07-01 12:00:00.0", () -> r.getString(1));
            }
            s.executeUpdate("create database sales");
        }
        try (Connection c = DriverManager.getConnection(args[0] + "&schema=sales&zone=Europe/Berlin")) {
            check("schema and zone of the URL", "[sales, Europe/Berlin]", () -> ask(c, "select current_database(), current_timezone()"));
        }
        System.out.println((done - failed) + " of " + done + " answers were right");
        System.exit(failed > 0 ? 1 : 0);
    }

    static List<String> ask2(ResultSet rows) throws SQLException {
        List<String> all = new ArrayList<>();
        try (rows) { while (rows.next()) all.add(rows.getString(3)); }
        return all;
    }
}
