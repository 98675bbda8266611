package shop;

import com.google.protobuf.StringValue;

/** The interface that this service provides. */
public interface Order {
    StringValue Call(StringValue request);
}
