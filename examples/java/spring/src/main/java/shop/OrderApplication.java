package shop;

import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.context.annotation.Bean;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestTemplate;

/** A plain Spring Cloud service that calls stock over HTTP. Only its properties know about colours. */
@SpringBootApplication
public class OrderApplication {
    public static void main(String[] args) {
        SpringApplication.run(OrderApplication.class, args);
    }

    @Bean
    @LoadBalanced
    RestTemplate services() {
        return new RestTemplate();
    }

    /** Subscribes to stock before the service registers. Otherwise the first requests wait for that, and may time out. */
    @Bean
    SmartInitializingSingleton subscribeEarly(LoadBalancerClient balancer) {
        return () -> balancer.choose("stock");
    }

    @RestController
    static class Orders {
        private static final String NAME = "order/" + System.getenv("BLUE_GREEN_VERSION");

        private final RestTemplate services;

        Orders(RestTemplate services) {
            this.services = services;
        }

        @GetMapping("/order")
        String order(@RequestParam("work") long work) {
            return NAME + " " + services.getForObject("http://stock/order?work={work}", String.class, work);
        }
    }
}
