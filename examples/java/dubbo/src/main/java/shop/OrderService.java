package shop;

import com.google.protobuf.StringValue;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.dubbo.config.ReferenceConfig;
import org.apache.dubbo.config.ServiceConfig;
import org.apache.dubbo.config.bootstrap.DubboBootstrap;

/** A plain Dubbo service that calls stock from a thread pool, and has a timer. It links nothing of bluegreen. */
public final class OrderService implements Order {
    private static final String NAME = "order/" + System.getenv("BLUE_GREEN_VERSION");
    /** The hook pause.sh keeps this file while the colour must not work. */
    private static final Path PAUSE_FILE = Path.of(System.getenv().getOrDefault("PAUSE_FILE", "paused"));

    private final ReferenceConfig<Stock> stock = new ReferenceConfig<>();
    private final ExecutorService pool = Executors.newCachedThreadPool();

    public static void main(String[] args) {
        OrderService order = new OrderService();
        order.stock.setInterface(Stock.class);
        ServiceConfig<Order> service = new ServiceConfig<>();
        service.setInterface(Order.class);
        service.setRef(order);
        DubboBootstrap.getInstance().reference(order.stock).service(service).start();
        Executors.newSingleThreadScheduledExecutor().scheduleWithFixedDelay(OrderService::expireOrders, 0, 1, TimeUnit.SECONDS);
    }

    @Override
    public StringValue Call(StringValue request) {
        StringValue reserved = CompletableFuture.supplyAsync(() -> stock.get().Call(request), pool).join();
        return StringValue.of(NAME + " " + reserved.getValue());
    }

    private static void expireOrders() {
        if (!Files.exists(PAUSE_FILE)) {
            System.out.println(NAME + " has expired the unpaid orders");
        }
    }
}
