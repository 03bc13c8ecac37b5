import java.math.*;
import java.nio.file.*;
import java.sql.*;
import java.util.*;

/** Runs the statements of prepared.tsv with parameters and with literals. Arguments: the URL and that file. */
public class Prepared {
    static Object value(String literal) {
        String text = literal.replaceAll("^.*?'|'$", "");
        if (literal.startsWith("'")) return text;
        if (literal.startsWith("timestamp")) return Timestamp.valueOf(text);
        if (literal.startsWith("date")) return java.sql.Date.valueOf(text);
        if (literal.equals("null")) return null;
        if (literal.equals("true")) return true;
        if (literal.endsWith("D")) return Double.valueOf(literal);
        if (literal.contains(".")) return new BigDecimal(literal);
        if (literal.length() > 9) return Long.valueOf(literal);
        return Integer.valueOf(literal);
    }

    /** The sorted rows. Equal numbers have the same text, whatever their types. Doubles have 15 digits. */
    static List<String> rows(Connection c, String sql, List<String> literals) throws SQLException {
        List<String> all = new ArrayList<>();
        try (PreparedStatement p = c.prepareStatement(sql)) {
            for (int i = 0; i < literals.size(); i++) p.setObject(i + 1, value(literals.get(i)));
            ResultSet r = p.executeQuery();
            while (r.next()) {
                List<Object> row = new ArrayList<>();
                for (int i = 1; i <= r.getMetaData().getColumnCount(); i++) {
                    Object v = r.getObject(i);
                    if (v instanceof Double d) v = new BigDecimal(d, new MathContext(15));
                    row.add(v instanceof Number ? new BigDecimal(v.toString()).stripTrailingZeros() : v);
                }
                all.add(row.toString());
            }
        }
        Collections.sort(all);
        return all;
    }

    public static void main(String[] args) throws Exception {
        Map<String, Integer> counts = new TreeMap<>();
        boolean failed = false;
        // Not closed: after refusing a value, the driver fails to close because of its own leaked buffers.
        Connection c = DriverManager.getConnection(args[0]);
        try (Statement s = c.createStatement()) {
            for (String line : Files.readAllLines(Path.of(args[1]))) {
                if (line.startsWith("#")) continue;
                List<String> fields = List.of(line.split("\t"));
                if (fields.size() == 1) {
                    s.executeUpdate(line);
                    continue;
                }
                String sql = fields.get(1), inlined = sql, outcome;
                List<String> literals = fields.subList(2, fields.size());
                for (String literal : literals) inlined = inlined.replaceFirst("\\?", literal);
                Object want = rows(c, inlined, List.of()), got;
                try {
                    got = rows(c, sql, literals);
                    outcome = got.equals(want) ? "right" : "cut";
                } catch (SQLException | RuntimeException e) {
                    got = e.toString().replace('\n', ' ');
                    outcome = "refused";
                }
                counts.merge(outcome, 1, Integer::sum);
                if (!outcome.equals(fields.get(0))) {
                    failed = true;
                    System.out.println("broken: " + inlined + " | " + outcome + ": " + got + ", want " + want);
                }
            }
        }
        System.out.println("prepared statements: " + counts);
        System.exit(failed ? 1 : 0);
    }
}
