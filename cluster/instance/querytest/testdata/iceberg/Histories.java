// Writes tables with random histories through Apache Iceberg's library, and the rows that its generic reader returns.
//
//   java -cp "$(.ci/servers/jars.sh iceberg)/*" cluster/instance/querytest/testdata/iceberg/Histories.java FOLDER SEED...
//   go test ./cluster/instance/querytest -run TestHistories -histories FOLDER
//
// SEED.tar.gz has the objects of a bucket in the order of their creation. Each metadata file is followed by a file
// .tsv with the names of the primitive fields, their types in SQL, and the rows.
//
// In rare seeds, such as 37, the library is wrong: it skips the delete of a NULL struct, because its statistics of ORC
// files count no NULL for the fields.

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.iceberg.types.Types.NestedField.optional;

import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.*;
import java.time.format.DateTimeFormatter;
import java.util.*;
import java.util.function.Function;
import java.util.zip.GZIPOutputStream;
import org.apache.commons.compress.archivers.tar.*;
import org.apache.iceberg.*;
import org.apache.iceberg.data.*;
import org.apache.iceberg.data.Record;
import org.apache.iceberg.deletes.*;
import org.apache.iceberg.expressions.*;
import org.apache.iceberg.inmemory.InMemoryFileIO;
import org.apache.iceberg.io.*;
import org.apache.iceberg.types.*;

public class Histories {
  static final String BUCKET = "s3://b/";
  static final int STATES = 3, CHANGES = 5;

  public static void main(String[] args) throws IOException {
    for (String seed : Arrays.copyOfRange(args, 1, args.length)) {
      var file = new File(args[0], seed + ".tar.gz");
      try (var out = new TarArchiveOutputStream(new GZIPOutputStream(new FileOutputStream(file)))) {
        out.setLongFileMode(TarArchiveOutputStream.LONGFILE_POSIX);
        System.out.println(seed + " " + new Histories(Long.parseLong(seed), out).run());
      } catch (RuntimeException e) {
        System.out.println(seed + " is left out, because the library failed: " + e + " in " + e.getStackTrace()[0]);
        file.delete();
      }
    }
  }

  /** Store is the catalog and the files of one table, in memory. */
  static class Store extends InMemoryFileIO implements TableOperations {
    final Set<String> created = Collections.synchronizedSet(new LinkedHashSet<>());
    TableMetadata now;

    public OutputFile newOutputFile(String path) {
      created.add(path);
      return super.newOutputFile(path);
    }

    public TableMetadata current() { return now; }
    public TableMetadata refresh() { return now; }
    public void commit(TableMetadata base, TableMetadata next) { now = TableMetadata.buildFrom(next).discardChanges().build(); }
    public FileIO io() { return this; }
    public String metadataFileLocation(String name) { return now.location() + "/metadata/" + name; }
    public LocationProvider locationProvider() { return LocationProviders.locationsFor(now.location(), Map.of()); }
  }

  final Random random;
  final TarArchiveOutputStream archive;
  final Store store = new Store();
  final Table table = new BaseTable(store, "t");
  final List<FileFormat> formats;
  final List<String> types = new ArrayList<>(List.of("int", "long", "string", "decimal(4,2)", "date", "timestamp",
      "timestamptz", "boolean", "float", "double", "binary", "time"));
  final Set<String> done = new TreeSet<>();
  long rowNumber;
  int names, states;

  Histories(long seed, TarArchiveOutputStream archive) {
    this.archive = archive;
    random = new Random(new SplittableRandom(seed).nextLong());
    formats = oneIn(3) ? List.of(FileFormat.PARQUET, FileFormat.ORC) : List.of(FileFormat.PARQUET);
    var inner = Types.StructType.of(optional(7, "x", Types.IntegerType.get()), optional(8, "y", Types.StringType.get()));
    var schema = new Schema(optional(1, "n", Types.LongType.get()), optional(2, "k", Types.IntegerType.get()),
        optional(3, "s", Types.StringType.get()), optional(4, "a", anyType()), optional(5, "b", anyType()),
        optional(6, "r", inner));
    store.commit(null, TableMetadata.newTableMetadata(schema, PartitionSpec.unpartitioned(), BUCKET + "t", Map.of()));
  }

  boolean oneIn(int n) { return random.nextInt(n) == 0; }
  <T> T pick(List<T> list) { return list.get(random.nextInt(list.size())); }
  Type anyType() { return Types.fromPrimitiveString(pick(types)); }
  boolean isVersion3() { return store.now.formatVersion() == 3; }

  Set<String> run() throws IOException {
    if (oneIn(2)) upgrade();
    if (oneIn(2)) addColumn();
    if (oneIn(2)) repartition();
    delta(true, false);
    for (int state = 0; state < STATES; state++) {
      for (int i = 0; i < CHANGES; i++) {
        switch (random.nextInt(14)) {
          case 0 -> delta(true, false);
          case 1, 2, 3 -> delta(true, true);
          case 4 -> delta(false, true);
          case 5, 6, 7 -> deletePositions();
          case 8 -> repartition();
          case 9, 10 -> addColumn();
          case 11 -> promoteAndRename();
          case 12 -> upgrade();
          default -> table.rewriteManifests().clusterBy(file -> 0).commit();
        }
      }
      publish(read());
    }
    // The generic reader fails once a key is dropped, so these rows are read before.
    var rows = read();
    drop();
    publish(rows);
    return done;
  }

  /** Returns the primitive fields. The first is the unique n, which stays as it is. */
  List<Types.NestedField> leaves() {
    return new TreeMap<>(TypeUtil.indexById(table.schema().asStruct())).values().stream()
        .filter(f -> f.type().isPrimitiveType()).toList();
  }

  Types.NestedField anyLeaf() { return pick(leaves().subList(1, leaves().size())); }
  String name(Types.NestedField f) { return table.schema().findColumnName(f.fieldId()); }

  void upgrade() {
    table.updateProperties().set("format-version", "3").commit();
    types.addAll(List.of("timestamp_ns", "timestamptz_ns"));
  }

  void addColumn() {
    Type type = anyType();
    Literal<?> initial = null;
    boolean libraryReadsDefault = !formats.contains(FileFormat.ORC) && type.typeId() != Type.TypeID.TIMESTAMP_NANO;
    if (isVersion3() && libraryReadsDefault) {
      initial = Expressions.lit(internal(type, value(type)));
      done.add("default");
    }
    table.updateSchema().addColumn(oneIn(4) ? "r" : null, "c" + names++, type, null, initial).commit();
    done.add(type.toString());
  }

  static Object internal(Type type, Object value) {
    var struct = Types.StructType.of(optional(1, "v", type));
    return new InternalRecordWrapper(struct).wrap(GenericRecord.create(struct).copy("v", value)).get(0, Object.class);
  }

  void promoteAndRename() {
    for (var f : leaves()) {
      String wider = Map.of("int", "long", "float", "double", "decimal(4, 2)", "decimal(20,2)").get(f.type().toString());
      if (wider != null) table.updateSchema().updateColumn(name(f), Types.fromPrimitiveString(wider)).commit();
    }
    table.updateSchema().renameColumn(name(anyLeaf()), "c" + names++).commit();
    done.add("promotion");
  }

  void repartition() {
    unpartition();
    var f = anyLeaf();
    String source = name(f);
    List<Term> terms = switch (f.type().typeId()) {
      case INTEGER, LONG, STRING, DECIMAL ->
          List.of(Expressions.ref(source), Expressions.bucket(source, 2), Expressions.truncate(source, 2));
      case DATE, TIMESTAMP, TIMESTAMP_NANO -> List.of(Expressions.day(source), Expressions.bucket(source, 2));
      default -> List.of(Expressions.truncate("n", 64));
    };
    table.updateSpec().addField("p" + names++, pick(terms)).commit();
    done.add("partitions");
  }

  void unpartition() {
    for (var f : table.spec().fields()) table.updateSpec().removeField(f.name()).commit();
  }

  void drop() {
    unpartition();
    for (var f : table.schema().columns()) {
      if (f.fieldId() > 1 && oneIn(2)) {
        table.updateSchema().deleteColumn(f.name()).addColumn(f.name(), Types.StringType.get()).commit();
      }
    }
  }

  Object value(Type type) {
    int i = random.nextInt(5);
    var time = LocalDateTime.of(2024, 2, 27, 23, 59, 59, 123_456_000).plusHours(13 * i);
    return switch (type.toString()) {
      case "int" -> i - 1;
      case "long" -> i - 1L;
      case "string" -> List.of("", "<nil>", "\u00e9", "longer than the bounds 1", "longer than the bounds 2").get(i);
      case "boolean" -> i < 2;
      case "float" -> List.of(0f, -0f, 1.5f, -2f, 8f).get(i);
      case "double" -> List.of(0d, -0d, 1.5, -2d, 8d).get(i);
      case "binary" -> ByteBuffer.wrap("b".repeat(i).getBytes(UTF_8));
      case "date" -> time.toLocalDate();
      case "time" -> time.toLocalTime();
      case "timestamp" -> time;
      case "timestamptz" -> time.atOffset(ZoneOffset.UTC);
      case "timestamp_ns" -> time.plusNanos(1 + random.nextInt(2));
      case "timestamptz_ns" -> time.plusNanos(1 + random.nextInt(2)).atOffset(ZoneOffset.UTC);
      default -> type.isStructType() ? record(type.asStructType(), false) : BigDecimal.valueOf(150 * i - 199, 2);
    };
  }

  // Unlike the specification, the library tells a NULL struct from one with NULL fields. So x and y are never NULL, and
  // the fields that are added to r are no keys.
  Record record(Types.StructType type, boolean hasNulls) {
    Record r = GenericRecord.create(type);
    for (var f : type.fields()) r.setField(f.name(), hasNulls && oneIn(6) ? null : value(f.type()));
    return r;
  }

  Map<PartitionKey, List<Record>> rows(PartitionSpec spec, int count, boolean areNew) {
    Map<PartitionKey, List<Record>> all = new LinkedHashMap<>();
    for (int i = 0; i < count; i++) {
      Record r = record(table.schema().asStruct(), true);
      r.set(0, areNew ? rowNumber++ : random.nextLong(rowNumber));
      var partition = new PartitionKey(spec, table.schema());
      partition.partition(new InternalRecordWrapper(table.schema().asStruct()).wrap(r));
      all.computeIfAbsent(partition, p -> new ArrayList<>()).add(r);
    }
    return all;
  }

  OutputFileFactory files(FileFormat format) {
    return OutputFileFactory.builderFor(table, 0, names++).operationId(UUID.randomUUID().toString()).format(format).build();
  }

  GenericAppenderFactory writers(PartitionSpec spec, int[] key, Schema deletes) {
    return new GenericAppenderFactory(table.schema(), spec, key, deletes, null).setAll(Map.of(
        "write.parquet.row-group-size-bytes", "1", "write.parquet.row-group-check-min-record-count", "20"));
  }

  void delta(boolean adds, boolean deletes) throws IOException {
    RowDelta delta = table.newRowDelta();
    for (var part : rows(table.spec(), adds ? 10 + random.nextInt(60) : 0, true).entrySet()) {
      var format = pick(formats);
      var w = writers(table.spec(), null, null).newDataWriter(files(format).newOutputFile(), format, part.getKey());
      try (w) { w.write(part.getValue()); }
      delta.addRows(w.toDataFile());
      done.add(format.name());
    }
    for (int i = deletes ? 1 + random.nextInt(2) : 0; i > 0; i--) deleteKeys(delta);
    delta.commit();
  }

  void deleteKeys(RowDelta delta) throws IOException {
    var candidates = leaves().stream().filter(f -> f.fieldId() <= 8 || !name(f).contains(".")).toList();
    Set<Integer> key = new LinkedHashSet<>();
    if (oneIn(3)) key.add(1 + random.nextInt(2));
    else for (int i = random.nextInt(3); i >= 0; i--) key.add(pick(candidates).fieldId());
    var spec = oneIn(2) ? table.spec() : pick(List.copyOf(table.specs().values()));
    Schema stored = oneIn(4) ? table.schema() : TypeUtil.select(table.schema(), key);
    for (var part : rows(spec, key.contains(1) ? 8 : 2 * key.size() - 1, false).entrySet()) {
      var format = pick(formats);
      var w = writers(spec, key.stream().mapToInt(id -> id).toArray(), stored)
          .newEqDeleteWriter(files(format).newOutputFile(), format, part.getKey());
      try (w) { part.getValue().forEach(r -> w.write(project(r, stored.asStruct()))); }
      delta.addDeletes(w.toDeleteFile());
    }
    done.add(spec.isPartitioned() ? "partition keys" : "global keys");
  }

  static Record project(Record whole, Types.StructType type) {
    Record part = GenericRecord.create(type);
    for (var f : type.fields()) {
      Object v = whole.getField(f.name());
      part.setField(f.name(), v instanceof Record inner ? project(inner, f.type().asStructType()) : v);
    }
    return part;
  }

  void deletePositions() throws IOException {
    Map<String, FileScanTask> tasks = new TreeMap<>();
    try (var planned = table.newScan().planFiles()) { planned.forEach(t -> tasks.put(t.file().location(), t)); }
    RowDelta delta = table.newRowDelta().validateFromSnapshot(table.currentSnapshot().snapshotId());
    var vectors = new BaseDVFileWriter(files(FileFormat.PUFFIN), path -> {
      var earlier = tasks.get(path).deletes().stream().filter(d -> d.content() == FileContent.POSITION_DELETES).toList();
      return earlier.isEmpty() ? null : new BaseDeleteLoader(d -> store.newInputFile(d.location())).loadPositionDeletes(earlier, path);
    });
    for (var task : tasks.values()) {
      if (!oneIn(Math.max(1, tasks.size() / 2))) continue;
      var file = task.file();
      List<Long> positions = new ArrayList<>();
      long step = 1 + random.nextInt(4), first = oneIn(3) ? 0 : random.nextLong(file.recordCount());
      for (long p = first; p < file.recordCount() && positions.size() < 12; p += step) positions.add(p);
      if (isVersion3()) {
        positions.forEach(p -> vectors.delete(file.location(), p, task.spec(), file.partition()));
      } else {
        var format = pick(formats);
        var w = writers(task.spec(), null, null).newPosDeleteWriter(files(format).newOutputFile(), format, file.partition());
        try (w) { positions.forEach(p -> w.write(PositionDelete.<Record>create().set(file.location(), p))); }
        delta.addDeletes(w.toDeleteFile());
      }
      done.add(isVersion3() ? "vectors" : "positions");
    }
    vectors.close();
    vectors.result().deleteFiles().forEach(delta::addDeletes);
    vectors.result().rewrittenDeleteFiles().forEach(delta::removeDeletes);
    delta.commit();
  }

  /** Returns the rows in the order of n, with their values by field ID. */
  Collection<Map<Integer, Object>> read() throws IOException {
    Map<Long, Map<Integer, Object>> rows = new TreeMap<>();
    try (var all = IcebergGenerics.read(table).build()) {
      for (Record r : all) rows.put((Long) r.getField("n"), flatten(r, new HashMap<>()));
    }
    return rows.values();
  }

  static Map<Integer, Object> flatten(Record r, Map<Integer, Object> values) {
    for (var f : r.struct().fields()) {
      if (r.getField(f.name()) instanceof Record inner) flatten(inner, values);
      else values.put(f.fieldId(), r.getField(f.name()));
    }
    return values;
  }

  static String text(Object v) {
    if (v instanceof ByteBuffer b) return UTF_8.decode(b.duplicate()).toString();
    if (v instanceof OffsetDateTime t) return text(t.toLocalDateTime()) + " UTC";
    if (v instanceof LocalDateTime t) return t.format(DateTimeFormatter.ISO_DATE_TIME).replace('T', ' ');
    return v == null ? "NULL" : v.toString();
  }

  static String sqlType(Types.NestedField f) {
    String name = f.type().toString().replace("_ns", "");
    return Map.of("long", "bigint", "time", "string", "timestamptz", "timestamp with local time zone").getOrDefault(name, name);
  }

  String line(Function<Types.NestedField, String> cell) { return String.join("\t", leaves().stream().map(cell).toList()) + "\n"; }

  void publish(Collection<Map<Integer, Object>> rows) throws IOException {
    String metadata = store.metadataFileLocation("v" + ++states + ".metadata.json");
    TableMetadataParser.overwrite(store.now, store.newOutputFile(metadata));
    for (String path : store.created) {
      if (!store.fileExists(path)) continue;
      try (var in = store.newInputFile(path).newStream()) { put(path, in.readAllBytes()); }
    }
    store.created.clear();
    var text = new StringBuilder(line(this::name) + line(Histories::sqlType));
    for (var row : rows) text.append(line(f -> text(row.get(f.fieldId()))));
    put(metadata + ".tsv", text.toString().getBytes(UTF_8));
  }

  void put(String path, byte[] data) throws IOException {
    var entry = new TarArchiveEntry(path.substring(BUCKET.length()));
    entry.setSize(data.length);
    archive.putArchiveEntry(entry);
    archive.write(data);
    archive.closeArchiveEntry();
  }
}
