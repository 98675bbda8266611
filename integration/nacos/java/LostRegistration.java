package bluegreen.integration;

import com.alibaba.nacos.common.notify.Event;
import com.alibaba.nacos.common.notify.NotifyCenter;
import com.alibaba.nacos.common.notify.listener.Subscriber;
import com.alibaba.nacos.naming.core.v2.event.client.ClientOperationEvent.ClientRegisterServiceEvent;
import com.alibaba.nacos.naming.core.v2.event.publisher.NamingEventPublisherFactory;
import com.alibaba.nacos.naming.core.v2.index.ClientServiceIndexesManager;

/**
 * Defect: Nacos 3.1.0 announces a registration before it adds the client to the index of the
 * service. If it rebuilds the cached instance list between these two steps, the list lacks the
 * instance until the service changes again. The SDK notices a missing enabled record and registers
 * again, but tests also wait for disabled records and for providers without the SDK.
 *
 * <p>Workaround: the index handles each registration twice. The second announcement then follows
 * the first addition. Nacos merges the two announcements into one push.
 *
 * <p>Obsolete when: {@code ClientServiceIndexesManager.addPublisherIndexes} publishes its event last.
 */
final class LostRegistration extends Subscriber<ClientRegisterServiceEvent> {
    private final ClientServiceIndexesManager indexes;

    private LostRegistration(ClientServiceIndexesManager indexes) {
        this.indexes = indexes;
    }

    static void prevent(ClientServiceIndexesManager indexes) {
        NotifyCenter.registerSubscriber(new LostRegistration(indexes), NamingEventPublisherFactory.getInstance());
    }

    @Override
    public void onEvent(ClientRegisterServiceEvent event) {
        indexes.onEvent(event);
    }

    @Override
    public Class<? extends Event> subscribeType() {
        return ClientRegisterServiceEvent.class;
    }
}
