package shop;

import com.google.protobuf.StringValue;

/** The interface of the next service. */
public interface Stock {
    StringValue Call(StringValue request);
}
