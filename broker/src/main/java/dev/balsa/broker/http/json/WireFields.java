package dev.balsa.broker.http.json;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import java.io.IOException;

/** Inspects serialized messages without parsing them. */
public final class WireFields {
    private WireFields() {}

    /**
     * Whether the message has an integer or boolean field of this name that is not zero.
     *
     * @throws IOException if the bytes are not a protobuf message
     */
    public static boolean isNonZero(Descriptor type, ByteString message, String name) throws IOException {
        FieldDescriptor field = type.findFieldByName(name);
        if (field == null) {
            return false;
        }
        CodedInputStream input = message.newCodedInput();
        for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
            if (WireFormat.getTagFieldNumber(tag) != field.getNumber()
                    || WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_VARINT) {
                input.skipField(tag);
            } else if (input.readRawVarint64() != 0) {
                return true;
            }
        }
        return false;
    }
}
