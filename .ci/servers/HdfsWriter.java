// Writes a file as Flume does, with Hadoop's client, in blocks of 8 kB.
// Usage: java -cp 'lib/*' HdfsWriter.java URL
// Copies the lines of standard input. At an empty line it flushes the open file, and prints a line.
import java.io.*;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.Path;

public class HdfsWriter {
    public static void main(String[] a) throws Exception {
        Path path = new Path(a[0]);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        try (FSDataOutputStream out = path.getFileSystem(new Configuration()).create(path, true, 4096, (short) 1, 8192)) {
            for (String line; (line = in.readLine()) != null; ) {
                if (line.isEmpty()) {
                    out.hflush();
                    System.out.println("flushed");
                } else {
                    out.writeBytes(line + "\n");
                }
            }
        }
    }
}
