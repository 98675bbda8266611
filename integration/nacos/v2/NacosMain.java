package bluegreen.integration;

import com.alibaba.nacos.consistency.cp.RequestProcessor4CP;
import com.alibaba.nacos.core.code.ControllerMethodsCache;
import com.alibaba.nacos.core.distributed.raft.JRaftProtocol;
import com.alibaba.nacos.core.distributed.raft.JRaftServer;
import java.util.Collection;
import java.util.List;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.web.servlet.ServletComponentScan;
import org.springframework.context.ApplicationContext;
import org.springframework.scheduling.annotation.EnableScheduling;

/** Starts a Nacos 2 server without its console, which no Maven repository has. */
@EnableScheduling
@ServletComponentScan(NacosMain.NACOS)
@SpringBootApplication(scanBasePackages = NacosMain.NACOS)
public class NacosMain {
    static final String NACOS = "com.alibaba.nacos";

    public static void main(String[] args) throws ReflectiveOperationException {
        var context = new SpringApplicationBuilder(NacosMain.class).run(args);
        // The console does this in a complete server. Nacos checks rights only for the routes in this cache.
        var routes = context.getBean(ControllerMethodsCache.class);
        for (var controllers : List.of(".config.server.controller", ".core.controller", ".naming.controllers")) {
            routes.initClassMethod(NACOS + controllers);
        }
        startRaftGroups(context);
        System.out.println("BLUEGREEN_NACOS_UP");
    }

    /**
     * Does the work of {@code JRaftProtocol.addRequestProcessors}, which is empty in the repackaged jars.
     * Nacos stores the edits of instances in these groups.
     */
    private static void startRaftGroups(ApplicationContext context) throws ReflectiveOperationException {
        var server = JRaftProtocol.class.getDeclaredField("raftServer");
        var create = JRaftServer.class.getDeclaredMethod("createMultiRaftGroup", Collection.class);
        server.setAccessible(true);
        create.setAccessible(true);
        create.invoke(server.get(context.getBean(JRaftProtocol.class)), context.getBeansOfType(RequestProcessor4CP.class).values());
    }
}
