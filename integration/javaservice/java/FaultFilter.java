package bluegreen.integration;

import com.google.protobuf.StringValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import org.apache.dubbo.common.extension.Activate;
import org.apache.dubbo.rpc.AsyncRpcResult;
import org.apache.dubbo.rpc.Filter;
import org.apache.dubbo.rpc.Invocation;
import org.apache.dubbo.rpc.Invoker;
import org.apache.dubbo.rpc.Result;

/** Makes the example fail while the fault file of its version exists, and writes each such request into the ledger. */
@Activate(group = "provider")
public final class FaultFilter implements Filter {
    private static final String VERSION = System.getenv("BLUE_GREEN_VERSION");
    private static final Path FAULT_FILE = Path.of("order-" + VERSION + ".fault");

    @Override
    public Result invoke(Invoker<?> invoker, Invocation invocation) {
        if (!invocation.getMethodName().equals("Call") || !Files.exists(FAULT_FILE)) {
            return invoker.invoke(invocation);
        }
        String work = ((StringValue) invocation.getArguments()[0]).getValue();
        String line = String.format("{\"Event\":\"spoiled\",\"Work\":%s,\"Version\":\"%s\",\"At\":\"%s\"}%n", work, VERSION, Instant.now());
        try {
            Files.writeString(Path.of("ledger"), line, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return AsyncRpcResult.newDefaultAsyncResult(new IllegalStateException("this version is broken"), invocation);
    }
}
