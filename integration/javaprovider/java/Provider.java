package bluegreen.integration;

import com.google.protobuf.StringValue;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.apache.dubbo.config.ApplicationConfig;
import org.apache.dubbo.config.ConfigCenterConfig;
import org.apache.dubbo.config.ProtocolConfig;
import org.apache.dubbo.config.ReferenceConfig;
import org.apache.dubbo.config.RegistryConfig;
import org.apache.dubbo.config.ServiceConfig;
import org.apache.dubbo.config.bootstrap.DubboBootstrap;
import org.apache.dubbo.rpc.RpcContext;

/** A plain Dubbo provider: every method of its interface answers with one text, and with the answers of its own calls. It ends with its standard input. */
public final class Provider {
    private static final List<ReferenceConfig<Object>> CALLEES = new ArrayList<>();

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
        DubboBootstrap bootstrap = DubboBootstrap.getInstance().application(application).registry(registry).protocol(protocol).service(service());
        for (String name : setting("calls").split(",")) {
            if (name.isEmpty()) continue;
            ReferenceConfig<Object> reference = new ReferenceConfig<>();
            reference.setInterface(Class.forName(name));
            reference.setCheck(false);
            reference.setProtocol("tri");
            reference.setTimeout(20_000); // enough on a busy machine
            reference.setRetries(0);
            CALLEES.add(reference);
            bootstrap.reference(reference);
        }
        if (!CALLEES.isEmpty()) bootstrap.configCenter(routingRules(registry));
        bootstrap.start();
        System.err.println("provider is ready");
        while (System.in.read() >= 0) {}
        System.exit(0);
    }

    /** The registry itself would read the rules in a namespace with the name of its group. */
    private static ConfigCenterConfig routingRules(RegistryConfig registry) {
        ConfigCenterConfig center = new ConfigCenterConfig();
        center.setAddress(registry.getAddress());
        center.setUsername(registry.getUsername());
        center.setPassword(registry.getPassword());
        return center;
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
                    return CALLEES.isEmpty() ? answer : callAll(method.getName(), ((StringValue) args[0]).getValue());
            }
        });
        ServiceConfig<Object> service = new ServiceConfig<>();
        service.setInterface(type);
        service.setRef(server);
        service.setParameters(parameters());
        return service;
    }

    /** Calls each callee on the thread of the request. A request name=value sets that attachment. */
    private static StringValue callAll(String method, String request) throws ReflectiveOperationException {
        StringJoiner answers = new StringJoiner(";", setting("reply") + "[", "]");
        String[] attachment = request.split("=");
        for (ReferenceConfig<Object> callee : CALLEES) {
            if (attachment.length == 2) RpcContext.getClientAttachment().setAttachment(attachment[0], attachment[1]);
            Object answer = callee.getInterfaceClass().getMethod(method, StringValue.class).invoke(callee.get(), StringValue.of(";"));
            answers.add(((StringValue) answer).getValue());
        }
        return StringValue.of(answers.toString());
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
