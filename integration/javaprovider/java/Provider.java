package bluegreen.integration;

import com.google.protobuf.StringValue;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.Map;
import org.apache.dubbo.config.ApplicationConfig;
import org.apache.dubbo.config.ProtocolConfig;
import org.apache.dubbo.config.RegistryConfig;
import org.apache.dubbo.config.ServiceConfig;
import org.apache.dubbo.config.bootstrap.DubboBootstrap;

/** A plain Dubbo provider: every method of its interface answers with one text. It ends with its standard input. */
public final class Provider {
    private Provider() {}

    public static void main(String[] args) throws Exception {
        ApplicationConfig application = new ApplicationConfig(setting("application"));
        application.setQosEnable(false);
        application.setRegisterMode(setting("mode"));
        if (!setting("metadata").isEmpty()) application.setMetadataType(setting("metadata"));
        RegistryConfig registry = new RegistryConfig("nacos://" + setting("registry"));
        registry.setUsername(System.getenv("BLUE_GREEN_NACOS_USERNAME"));
        registry.setPassword(System.getenv("BLUE_GREEN_NACOS_PASSWORD"));
        registry.setGroup(setting("group"));
        registry.setUseAsMetadataCenter(!setting("mode").equals("interface")); // it has the applications of an interface
        registry.setUseAsConfigCenter(false);
        ProtocolConfig protocol = new ProtocolConfig("tri", Integer.parseInt(setting("port")));
        DubboBootstrap.getInstance().application(application).registry(registry).protocol(protocol).service(service()).start();
        System.err.println("provider is ready");
        while (System.in.read() >= 0) {}
        System.exit(0);
    }

    private static String setting(String name) {
        return System.getProperty("bluegreen." + name, "");
    }

    private static ServiceConfig<Object> service() throws ClassNotFoundException {
        Class<?> type = Class.forName(setting("interface"));
        StringValue answer = StringValue.of(setting("reply"));
        Object server = Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            switch (method.getName()) {
                case "equals":
                    return proxy == args[0];
                case "hashCode":
                    return System.identityHashCode(proxy);
                case "toString":
                    return "provider";
                default:
                    return answer;
            }
        });
        ServiceConfig<Object> service = new ServiceConfig<>();
        service.setInterface(type);
        service.setRef(server);
        service.setParameters(parameters());
        return service;
    }

    /** What the provider says of itself beside what Dubbo does: key=value, separated by commas. */
    private static Map<String, String> parameters() {
        Map<String, String> all = new HashMap<>();
        for (String pair : setting("parameters").split(",")) {
            int at = pair.indexOf('=');
            if (at > 0) all.put(pair.substring(0, at), pair.substring(at + 1));
        }
        return all;
    }
}
